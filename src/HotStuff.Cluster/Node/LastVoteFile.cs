using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Notes a replica's last vote outside its data directory, so that an old copy of that directory is recognized
/// (docs/internals/recovery-and-epochs.md, "A start without data"). An unusable file counts as empty.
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
    private string[] _lines;

    private LastVoteFile(IReplicaStore store, string genesisFile, string folder, string name)
    {
        (_store, _genesisFile, _folder, FilePath) = (store, genesisFile, folder, Path.Combine(folder, name));
        _lines = Read();
    }

    public string FilePath { get; }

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

    /// <summary>Null if the node remembers no epochs, or if its store may lose votes in a power failure.</summary>
    public static LastVoteFile? Of(NodeSettings settings, Genesis genesis, ReplicaId self, IReplicaStore store) =>
        settings.Durability == Durability.Fsync && EpochMemory.Of(genesis) is { } memory
            ? new(store, genesis.Source!, memory.Folder, $"chain-{genesis.ChainId}.replica-{self.Index}.last-vote")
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
    public void Update()
    {
        try
        {
            if (_store.IsBlank || PositionOfStore() is not (var epochs, > 0 and var view))
                return;
            var left = _lines.Select(line => line.Split(' ')[0]).Union(epochs, StringComparer.Ordinal).Where(epoch => epoch != epochs[^1]);
            string[] lines = [.. left, FormattableString.Invariant($"{epochs[^1]} {view}")];
            if (lines.SequenceEqual(_lines, StringComparer.Ordinal))
                return;
            PrivateFiles.CreateDirectory(_folder);
            if (!FileTrust.IsTrusted(_folder, _genesisFile))
                return;
            ConfigurationFile.ReplaceOwn(FilePath, Encoding.UTF8.GetBytes($"{string.Join('\n', lines)}\n"));
            _lines = lines;
        }
        catch (Exception problem) when (problem is ConfigurationProblemException or StoreException || FileErrors.Is(problem))
        {
            // The folder may be read-only, and the replica itself reports a failed store.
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

    private string[] Read()
    {
        try
        {
            // A pipe has no length, and would block its reader.
            return new FileInfo(FilePath) is { Exists: true, Length: > 0 } && FileTrust.IsTrusted(_folder, _genesisFile)
                ? ConfigurationFile.ReadText(FilePath, MaxBytes).Split('\n', StringSplitOptions.RemoveEmptyEntries)
                : [];
        }
        catch (Exception problem) when (problem is ConfigurationProblemException || FileErrors.Is(problem))
        {
            return [];
        }
    }
}
