using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Holds the epochs that a client remembers. It remembers an epoch once f+1 of its validators are in it. It forgets the epoch only if a
/// quorum of the same validators deny it, so retired keys have no say. Changes run under the lock of <see cref="EpochTracker"/>.
/// </summary>
internal sealed class WitnessedEpochs
{
    private readonly ClientOptions _options;
    private readonly EpochMemory? _memory;
    private volatile EpochChain _chain;
    private volatile Task _saved = Task.CompletedTask;

    // The memory has another history than the genesis file, and would mislead whoever uses an older genesis file in the same folder.
    private bool _isMemoryOverruled;

    public WitnessedEpochs(ClientOptions options)
    {
        (_options, _memory) = (options, EpochMemory.Of(options.Genesis));
        _chain = _memory?.Recall(out _isMemoryOverruled) ?? EpochChain.TrustedBy(options.Genesis);
    }

    public EpochChain Chain => _chain;

    /// <summary>Completes when the changes so far are written.</summary>
    public Task Saved => _saved;

    private Epoch Listed => new(_options.Genesis.Handovers.Length);

    /// <summary>The number of connected validators that are in this epoch, and not in another history's epoch of that number.</summary>
    public static int WitnessesOf(EpochLinks epoch, EpochChain chain) => epoch.All.Count(link => link.Claim.IsIn(epoch.Epoch, chain));

    /// <summary>Remembers the latest verified epoch, if it has enough witnesses.</summary>
    public void Observe(EpochLinks latest, EpochChain verified)
    {
        if ((latest.Epoch <= _chain.Latest.Epoch && !_isMemoryOverruled) || latest.Epoch != verified.Latest.Epoch
            || !latest.Choice(isConnected: true).IsWitnessed(verified))
        {
            return;
        }

        (_chain, _isMemoryOverruled) = (verified, false);
        Save(memory => memory.Remember(verified));
    }

    /// <summary>Gives up the verified epochs that a quorum denies, and returns the others; null if it gives up none.</summary>
    /// <param name="latest">The validators that the client trusts.</param>
    /// <param name="verified">The client's epochs, which may be ahead of the remembered ones.</param>
    public EpochChain? TakeDenials(EpochLinks latest, EpochChain verified)
    {
        if (verified.Latest.Epoch <= Listed || latest.Choice(isConnected: true).LastUndenied(verified) is not { } last)
            return null;
        var kept = verified.UpTo(last > Listed ? last : Listed);
        if (kept.Latest.Epoch < _chain.Latest.Epoch)
            _chain = kept;
        Save(memory => memory.Forget(verified, kept.Latest.Epoch));
        return kept;
    }

    /// <summary>What to do if too few replicas are in the latest epoch because it is lost; null if nothing suggests that.</summary>
    public string? Advice(EpochLinks latest)
    {
        var chain = _chain;
        if (latest.Epoch != chain.Latest.Epoch || WitnessesOf(latest, chain) >= latest.Committee.MinWitnesses)
            return null;
        if (latest.All.Count(link => link.Claim.ForkWith(chain) < Listed) >= latest.Committee.MinWitnesses)
            return $"the replicas have another history than the genesis file: {Genesis.AskForRecentFile}";
        return _memory is null || latest.Epoch <= Listed
            ? null
            : "the replicas may be down, starting or without their data; only if the members have "
                + $"restored the chain to before epoch {latest.Epoch.Number}, delete {_memory.FilePath}";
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
}
