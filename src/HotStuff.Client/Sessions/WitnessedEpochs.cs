using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Decides which epochs a client remembers. It remembers an epoch once f+1 of its validators are in it. It forgets the epoch only if a
/// quorum of the same validators deny it, so retired keys have no say. Thread-safe.
/// </summary>
internal sealed class WitnessedEpochs
{
    private readonly Lock _lock = new();
    private readonly ClientOptions _options;
    private readonly EpochMemory? _memory;

    // Only a replica's next Welcome takes its denial back, because the link to another history may not stay up.
    private readonly Dictionary<ReplicaId, Denial> _denials = [];
    private volatile EpochChain _chain;
    private volatile ClientOptions? _retry;
    private volatile Task _saved = Task.CompletedTask;

    public WitnessedEpochs(ClientOptions options)
    {
        _options = options;
        _memory = EpochMemory.Of(options.Genesis);
        var listed = EpochChain.TrustedBy(options.Genesis);
        _chain = (options.KeptEpochs is { } kept ? listed.Merge(kept.Since(Epoch.Genesis), out _) : _memory?.Recall()) ?? listed;
    }

    public EpochChain Chain => _chain;

    /// <summary>The options with which to connect again; null unless the chain has lost some of these epochs.</summary>
    public ClientOptions? Retry => _retry;

    /// <summary>Completes when the changes so far are written.</summary>
    public Task Saved => _saved;

    private Epoch Listed => new(_options.Genesis.Handovers.Length);

    /// <summary>The number of connected validators that are in this epoch, and not in another history's epoch of that number.</summary>
    public static int WitnessesOf(EpochLinks epoch, EpochChain chain) => epoch.All.Count(
        link => link.Welcome is { } welcome && link.ClaimedEpoch == epoch.Epoch && HistoryMarks.FirstDifference(chain, welcome) is null);

    /// <summary>Remembers the latest verified epoch, if it has enough witnesses.</summary>
    public void Observe(EpochLinks latest, EpochChain verified)
    {
        if (latest.Epoch <= _chain.Latest.Epoch || latest.Epoch != verified.Latest.Epoch
            || WitnessesOf(latest, verified) < latest.Committee.OneHonest)
        {
            return;
        }

        lock (_lock)
        {
            if (_retry is not null || latest.Epoch <= _chain.Latest.Epoch)
                return;
            _chain = verified;
            _denials.Clear();
            Save(memory => memory.Remember(verified));
        }
    }

    /// <summary>Takes a link's authenticated Welcome. Returns <see cref="Retry"/> if it completes the proof of a loss.</summary>
    public ClientOptions? Hear(ReplicaLink link)
    {
        lock (_lock)
        {
            var (chain, committee) = (_chain, _chain.Latest.Committee);
            if (_retry is not null || !IsValidator(link, chain.Latest))
                return null;
            _denials.Remove(link.Replica);
            if (DenialOf(link) is { } denial)
                _denials[link.Replica] = denial;
            var shared = _denials.Values.Where(one => one.Stands).Select(one => one.Shared).OrderDescending().ToList();
            if (shared.Count < committee.Quorum || chain.Latest.Epoch <= Listed)
                return null;

            // Faulty replicas can move this value in neither direction.
            var kept = chain.UpTo(shared[committee.MaxFaulty] > Listed ? shared[committee.MaxFaulty] : Listed);
            Save(memory => memory.Forget(chain, kept.Latest.Epoch));
            var hasMoved = _denials.Keys.Any(replica => kept.Latest.Find(replica)?.Address != chain.Latest.Find(replica)!.Address);
            return _retry = _options with { KeptEpochs = kept, KnownEpoch = _options.KnownEpoch ?? (hasMoved ? chain.Latest : null) };
        }
    }

    /// <summary>What to do if too few replicas are in the latest epoch because it is lost; null if nothing suggests that.</summary>
    public string? Advice(EpochLinks latest)
    {
        lock (_lock)
        {
            var epoch = _chain.Latest;
            if (latest.Epoch != epoch.Epoch || WitnessesOf(latest, _chain) >= epoch.Committee.OneHonest)
                return null;
            if (_denials.Values.Count(one => one.IsOtherHistory && one.Shared < Listed) >= epoch.Committee.OneHonest)
                return $"the replicas have another history than the genesis file: {Genesis.AskForRecentFile}";
            return _memory is null || epoch.Epoch <= Listed
                ? null
                : $"if the owners have reset the chain, or restored it to before epoch {epoch.Epoch.Number}, delete {_memory.FilePath}";
        }
    }

    private static bool IsValidator(ReplicaLink link, EpochConfiguration? epoch) => epoch?.Find(link.Replica) is { } own && link.IsTo(own);

    private Denial? DenialOf(ReplicaLink link)
    {
        if (link.Welcome is { } welcome && HistoryMarks.FirstDifference(_chain, welcome) is { } forked)
            return new Denial(link, forked, IsOtherHistory: true);
        // A replica that has joined, or has new keys, passes through the earlier epochs while it catches up.
        return link.ClaimedEpoch is var claimed && claimed < _chain.Latest.Epoch && IsValidator(link, _chain.Find(claimed))
            ? new Denial(link, claimed, IsOtherHistory: false)
            : null;
    }

    /// <summary>Writes in order, and not on a link's thread.</summary>
    private void Save(Action<EpochMemory> write)
    {
        if (_memory is not { } memory)
            return;
        var before = _saved;
        _saved = _options.Runtime.Run(async () =>
        {
            await before;
            write(memory);
        });
    }

    /// <summary>A validator shares the epochs only up to one: it is still in that one, or has another end.</summary>
    private sealed record Denial(ReplicaLink Link, Epoch Shared, bool IsOtherHistory)
    {
        public bool Stands => IsOtherHistory || (Link.IsUp && Link.ClaimedEpoch == Shared);
    }
}
