using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Follows the epochs from the genesis file by fetching the proof of each epoch change, a handover. Handovers are certified, so any replica
/// may supply them. Thread-safe.
/// </summary>
internal sealed class EpochTracker(EpochChain chain, LinkPool links, TimeProvider time)
{
    // Delay before asking another replica.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private volatile EpochChain _chain = chain;
    private ReplicaLink? _asked;
    private long _askedAt;
    private int _next;

    public EpochChain Chain => _chain;

    /// <summary>The epochs up to and including one that the client has entered.</summary>
    public EpochChain UpTo(Epoch epoch)
    {
        // Take the lock to wait for an update in progress: the client may enter an epoch just before _chain is updated.
        lock (_lock)
            return _chain.UpTo(epoch);
    }

    public bool IsUpToDate => links.Kept.All(link => link.ClaimedEpoch <= _chain.Latest.Epoch);

    /// <summary>Asks the next replica that claims a later epoch, unless a recent request is pending. Also called periodically.</summary>
    public void Ask()
    {
        // If the lock is taken, its holder or a later call sends the request.
        if (IsUpToDate || !_lock.TryEnter())
            return;
        try
        {
            if (_asked is { IsAsked: true } && time.GetElapsedTime(_askedAt) < RetryDelay)
                return;
            var kept = links.Kept;
            for (var i = 0; i < kept.Length; i++)
            {
                var link = kept[(_next + i) % kept.Length];
                if (link.ClaimedEpoch <= _chain.Latest.Epoch || !link.TryAskHandovers(_chain.Latest.Epoch))
                    continue;
                (_asked, _askedAt, _next) = (link, time.GetTimestamp(), (_next + i + 1) % kept.Length);
                return;
            }
        }
        finally
        {
            _lock.Exit();
        }
    }

    /// <summary>
    /// Applies handovers. Returns false unless an epoch after <paramref name="since"/> is now verified, which an honest response
    /// guarantees.
    /// </summary>
    public bool Take(Epoch since, Handovers handovers)
    {
        lock (_lock)
        {
            var known = _chain;
            foreach (var encoded in handovers.Encoded)
            {
                if (HandoverCodec.TryDecode(encoded.Memory) is not { } handover || handover.End.Epoch > known.Latest.Epoch)
                    break;
                // Other replicas may have responded meanwhile.
                if (handover.End.Epoch < known.Latest.Epoch)
                    continue;
                if (known.Follow(handover) is not { } longer)
                    break;
                known = longer;
            }

            if (known != _chain)
            {
                // Update the links first: a thread that sees IsUpToDate must find them.
                links.Follow(known);
                _chain = known;
            }

            return known.Latest.Epoch > since;
        }
    }
}
