using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Notes a replica's last vote outside its data directory, so that an old copy of that directory is recognized
/// (docs/internals/recovery-and-epochs.md, "A start without data").
/// </summary>
/// <remarks>
/// Each line names an epoch that the replica has left, and the last has the epoch and the view of the vote. An epoch is named by the end
/// of the one before it, so a salvage is never mistaken for an epoch that it gives up. The file only lags behind the store, so no crash
/// makes a store look old.
/// </remarks>
internal sealed class LastVoteFile
{
    private const int MaxBytes = 16 * 1024 * 1024;
    private const string FirstEpoch = "genesis";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly IReplicaStore _store;
    private readonly string _genesisFile;
    private readonly string _folder;
    private readonly bool _areVotesDurable;
    private string[] _lines;

    private LastVoteFile(IReplicaStore store, string genesisFile, string folder, string name, bool areVotesDurable)
    {
        (_store, _genesisFile, _folder, FilePath) = (store, genesisFile, folder, Path.Combine(folder, name));
        _areVotesDurable = areVotesDurable;
        _lines = Read();
    }

    public string FilePath { get; }

    /// <summary>Whether the replica has started before, so that a <see cref="FirstStart"/> is a copy.</summary>
    public bool HasRun => _lines.Length > 0;

    /// <summary>Why the last update has failed; otherwise null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the store lacks a vote that the file has. Read it before the replica starts.</summary>
    public bool IsAheadOfStore
    {
        get
        {
            var (epochs, view) = PositionOfStore();
            return _lines.Any(line => line.Split(' ') switch
            {
                [var left] => left == epochs[^1],
                [var epoch, var last] =>
                    epoch == epochs[^1] && long.TryParse(last, CultureInfo.InvariantCulture, out var noted) && noted > view,
                _ => false,
            });
        }
    }

    /// <summary>Null if the node remembers no epochs, or has no data directory.</summary>
    /// <exception cref="ConfigurationProblemException">The file exists, but is unusable.</exception>
    public static LastVoteFile? Of(NodeSettings settings, Genesis genesis, ReplicaId self, IReplicaStore store) =>
        settings.Durability != Durability.Memory && EpochMemory.Of(genesis) is { } memory
            ? new(store, genesis.Source!, memory.Folder, $"chain-{genesis.ChainId}.replica-{self.Index}.last-vote",
                settings.Durability == Durability.Fsync)
            : null;

    public async Task KeepAsync(TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Interval, time, cancellation);
                Update();
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>A blank store leaves the file alone, so that the same copy is recognized again.</summary>
    /// <param name="isStopping">Votes that a power failure may lose are noted only at a stop, which makes them durable.</param>
    public void Update(bool isStopping = false)
    {
        try
        {
            var (epochs, view) = PositionOfStore();
            var isNoted = view > 0 && (_areVotesDurable || isStopping);
            if (_store.IsBlank || (HasRun && !isNoted))
                return;
            if (!isNoted)
                (epochs, view) = ([FirstEpoch], 0);
            var left = _lines.Select(line => line.Split(' ')[0]).Union(epochs, StringComparer.Ordinal).Where(epoch => epoch != epochs[^1]);
            string[] lines = [.. left, FormattableString.Invariant($"{epochs[^1]} {view}")];
            if (lines.SequenceEqual(_lines, StringComparer.Ordinal))
                return;
            PrivateFiles.CreateDirectory(_folder);
            RequireTrust();
            ConfigurationFile.ReplaceOwn(FilePath, Encoding.UTF8.GetBytes($"{string.Join('\n', lines)}\n"));
            (_lines, Problem) = (lines, null);
        }
        catch (Exception problem) when (problem is ConfigurationProblemException or StoreException || FileErrors.Is(problem))
        {
            Problem = problem.Message;
        }
    }

    /// <summary>The store's epochs, and the view of its last vote in the latest of them, or 0.</summary>
    private (string[] Epochs, long View) PositionOfStore()
    {
        var (record, handovers) = (_store.LoadRecord(), _store.Handovers);
        return (
            [FirstEpoch, .. handovers.Select(handover => $"{handover.End.Statement.Opening.Hash}-{handover.End.Statement.Change}")],
            record is { LastVote: { } vote } && record.Epoch.Number == handovers.Count ? vote.Statement.View.Number : 0);
    }

    private void RequireTrust()
    {
        if (!FileTrust.IsTrusted(_folder, _genesisFile))
            throw new ConfigurationProblemException($"other users can write to {_folder}");
    }

    private string[] Read()
    {
        try
        {
            if (new FileInfo(FilePath) is not { Exists: true } file)
                return [];
            RequireTrust();
            // A pipe has no length, and would block its reader.
            var lines = (file.Length > 0 ? ConfigurationFile.ReadText(FilePath, MaxBytes) : "").TrimEnd().Split('\n');
            return lines[^1].Split(' ') is [_, var view] && long.TryParse(view, CultureInfo.InvariantCulture, out _)
                ? lines
                : throw new ConfigurationProblemException("it is damaged");
        }
        catch (Exception problem) when (problem is ConfigurationProblemException || FileErrors.Is(problem))
        {
            throw new ConfigurationProblemException(
                $"{FilePath} cannot show whether the data directory is an old copy: {problem.Message}. "
                + "Fix that, or delete the file if the directory is the latest",
                problem);
        }
    }
}
