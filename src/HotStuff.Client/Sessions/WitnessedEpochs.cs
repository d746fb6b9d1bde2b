using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Decides which epochs a client remembers. It remembers an epoch once f+1 of its validators are in it. It forgets the epoch only if a
/// quorum of the same validators deny it, so retired keys have no say. Changes run under the lock of <see cref="EpochTracker"/>.
/// </summary>
internal sealed class WitnessedEpochs(ClientOptions options)
{
    private readonly EpochMemory? _memory = EpochMemory.Of(options.Genesis);
    private volatile EpochChain _chain = EpochMemory.KnownTo(options.Genesis);
    private volatile Task _saved = Task.CompletedTask;

    public EpochChain Chain => _chain;

    /// <summary>Completes when the changes so far are written.</summary>
    public Task Saved => _saved;

    private Epoch Listed => new(options.Genesis.Handovers.Length);

    /// <summary>The number of connected validators that are in this epoch, and not in another history's epoch of that number.</summary>
    public static int WitnessesOf(EpochLinks epoch, EpochChain chain) =>
        epoch.All.Count(link => link.IsUp && link.ClaimedEpoch == epoch.Epoch && link.ForkWith(chain) is null);

    /// <summary>Remembers the latest verified epoch, if it has enough witnesses.</summary>
    public void Observe(EpochLinks latest, EpochChain verified)
    {
        if (latest.Epoch <= _chain.Latest.Epoch || latest.Epoch != verified.Latest.Epoch
            || WitnessesOf(latest, verified) < latest.Committee.OneHonest)
        {
            return;
        }

        _chain = verified;
        Save(memory => memory.Remember(verified));
    }

    /// <summary>Gives up the verified epochs that a quorum denies, and returns the others; null if it gives up none.</summary>
    /// <param name="latest">The validators that the client trusts.</param>
    /// <param name="verified">The client's epochs, which may be ahead of the remembered ones.</param>
    /// <param name="isConnected">A connected client takes replicas in an earlier epoch for slow ones, until that epoch ends.</param>
    public EpochChain? TakeDenials(EpochLinks latest, EpochChain verified, bool isConnected)
    {
        if (verified.Latest.Epoch <= Listed)
            return null;
        var shared = latest.All.Select(link => link.ForkWith(verified) ?? (isConnected ? null : EarlierEpochOf(link)))
            .OfType<Epoch>().OrderDescending().ToList();
        if (shared.Count < latest.Committee.Quorum)
            return null;

        // Faulty replicas can move this value in neither direction.
        var kept = verified.UpTo(shared[latest.Committee.MaxFaulty] is var last && last > Listed ? last : Listed);
        if (kept.Latest.Epoch < _chain.Latest.Epoch)
            _chain = kept;
        Save(memory => memory.Forget(verified, kept.Latest.Epoch));
        return kept;
    }

    /// <summary>What to do if too few replicas are in the latest epoch because it is lost; null if nothing suggests that.</summary>
    public string? Advice(EpochLinks latest)
    {
        var chain = _chain;
        if (latest.Epoch != chain.Latest.Epoch || WitnessesOf(latest, chain) >= latest.Committee.OneHonest)
            return null;
        if (latest.All.Count(link => link.ForkWith(chain) < Listed) >= latest.Committee.OneHonest)
            return $"the replicas have another history than the genesis file: {Genesis.AskForRecentFile}";
        return _memory is null || latest.Epoch <= Listed
            ? null
            : "the replicas may be down or starting; only if the members have reset the chain, "
                + $"or restored it to before epoch {latest.Epoch.Number}, delete {_memory.FilePath}";
    }

    // A replica that has joined, or has new keys, passes through the earlier epochs while it catches up.
    private Epoch? EarlierEpochOf(ReplicaLink link) => link.ClaimedEpoch is var claimed && link.IsUp && claimed < _chain.Latest.Epoch
        && _chain.Find(claimed)?.Find(link.Replica) is { } then && link.IsTo(then)
            ? claimed
            : null;

    /// <summary>Writes in order, and not on a link's thread.</summary>
    private void Save(Action<EpochMemory> write)
    {
        if (_memory is not { } memory)
            return;
        var before = _saved;
        _saved = options.Runtime.Run(async () =>
        {
            await before;
            write(memory);
        });
    }
}
