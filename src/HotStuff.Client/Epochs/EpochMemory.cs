using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>
/// The file in which nodes, clients and commands remember a chain's epochs (docs/deploy/security.md). It has the format of a genesis file.
/// Several processes may share it. No method fails because of the file: an unusable one counts as empty.
/// </summary>
internal sealed class EpochMemory(Genesis genesis, string directory)
{
    public const string Variable = "HOTSTUFF_EPOCHS_DIRECTORY";

    private const UnixFileMode ReadableByAll = PrivateFiles.OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    // An unfinished file of this age was left by a killed process.
    private static readonly TimeSpan MaxWriteTime = TimeSpan.FromMinutes(1);

    public string FilePath { get; } = Path.GetFullPath(Path.Combine(directory, $"chain-{genesis.ChainId}.epochs"));

    public string Folder => Path.GetDirectoryName(FilePath)!;

    private string LostPath => $"{FilePath}.lost";

    /// <summary>Null if the genesis does not come from a file, or if the user has switched the memory off.</summary>
    public static EpochMemory? Of(Genesis genesis) =>
        Environment.GetEnvironmentVariable(Variable) != "off" && FolderOf(genesis) is { } folder ? new EpochMemory(genesis, folder) : null;

    /// <summary>Where a process keeps what it learns about a chain; null if the genesis does not come from a file.</summary>
    public static string? FolderOf(Genesis genesis) => (genesis.Source, Environment.GetEnvironmentVariable(Variable)) switch
    {
        (null, _) => null,
        (var source, null or "" or "off") => Path.GetDirectoryName(source),
        (_, var chosen) => chosen,
    };

    /// <summary>The epochs of a genesis file, and the remembered ones that follow them.</summary>
    public static EpochChain KnownTo(Genesis genesis) => Of(genesis)?.Recall() ?? EpochChain.TrustedBy(genesis);

    /// <inheritdoc cref="KnownTo"/>
    /// <remarks>If the genesis file has another history, that one wins.</remarks>
    public EpochChain Recall() => Recall(out _);

    /// <summary>The same, and whether the genesis file has overruled the remembered epochs. The next update replaces those.</summary>
    public EpochChain Recall(out bool isOverruled)
    {
        var listed = EpochChain.TrustedBy(genesis);
        var known = listed.Merge(Read(FilePath), out _);
        isOverruled = known is null;
        return known ?? listed;
    }

    /// <summary>The same with the forgotten epochs, until new ones replace them. A salvage must repeat their changes of keys.</summary>
    public EpochChain RecallWithLost() => Recall() is var known && known.Merge(Read(LostPath), out _) is { } longer ? longer : known;

    /// <summary>The error for a file that the genesis file accepts, but the remembered epochs do not.</summary>
    public string NotConfirmed(string subject, string why) =>
        $"{subject} is not confirmed by the later epochs in {FilePath}: {why}. {Variable}=off checks it against the genesis file alone";

    /// <summary>Adds epochs, unless another history is remembered. Returns why the file cannot be written, or null.</summary>
    public string? Remember(EpochChain epochs) =>
        Update(known => known.Merge(epochs.Since(Epoch.Genesis), out _) ?? known);

    /// <summary>The same for a replica's own epochs, which replace another history.</summary>
    public string? Adopt(EpochChain epochs) =>
        Update(known => known.Merge(epochs.Since(Epoch.Genesis), out _) ?? epochs);

    /// <summary>Forgets the epochs of a lost history after <paramref name="kept"/>, unless another process has replaced them.</summary>
    public void Forget(EpochChain lost, Epoch kept) => Update(known =>
        known.History.EndOf(kept) is { } end && end == lost.History.EndOf(kept) ? known.UpTo(kept) : known);

    private ImmutableArray<Handover> Read(string path)
    {
        try
        {
            // A pipe has no length, and would block its reader.
            return new FileInfo(path) is { Exists: true, LinkTarget: null, Length: > 0 } && IsTrusted(Folder) && IsTrusted(path)
                && JsonFields.Parse(path, ConfigurationFile.Read(path, Genesis.MaxBytesWithHandovers)) is var fields
                && fields.Has(HandoverList.Key)
                    ? HandoverList.Decode(fields)
                    : [];
        }
        catch (Exception problem) when (problem is ConfigurationProblemException || FileErrors.Is(problem))
        {
            return [];
        }
    }

    private bool IsTrusted(string path) => FileTrust.IsTrusted(path, genesis.Source ?? Folder);

    private string? Update(Func<EpochChain, EpochChain> change)
    {
        if (Recall(out var isOverruled) is var known && change(known) == known && !isOverruled)
            return null;
        try
        {
            PrivateFiles.CreateDirectory(Folder);
            if (!IsTrusted(Folder))
                return $"other users can write to {Folder}";
            if (change(known).Latest.Epoch < known.Latest.Epoch)
                Replace(LostPath, RecallWithLost);
            Replace(FilePath, () => change(Recall()));
            return null;
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            return $"{FilePath}: {FileErrors.CauseOf(FilePath, problem)}";
        }
    }

    /// <summary>The unfinished file is also the lock, under which the content is computed. So no writer undoes another's epochs.</summary>
    private void Replace(string path, Func<EpochChain> epochs)
    {
        var begun = $"{FilePath}.new";
        if (new FileInfo(begun) is { Exists: true } left
            && (HostRuntime.Default.Time.GetUtcNow().UtcDateTime - left.LastWriteTimeUtc).Duration() > MaxWriteTime)
        {
            left.Delete();
        }

        var file = PrivateFiles.Open(begun, FileMode.CreateNew, FileShare.None, bufferSize: 0);
        try
        {
            using (file)
            {
                // A service must be able to read what root's commands have learned in its folder.
                if (!OperatingSystem.IsWindows())
                    File.SetUnixFileMode(file.SafeFileHandle, ReadableByAll);
                file.Write(GenesisFile.Encode(genesis.Trusting(epochs().Since(Epoch.Genesis)).With(ReplicaMoves.None)));
                DurableFile.Flush(file.SafeFileHandle);
            }

            File.Move(begun, path, overwrite: true);
        }
        catch
        {
            File.Delete(begun);
            throw;
        }

        DurableFile.FlushDirectory(Folder);
    }
}
