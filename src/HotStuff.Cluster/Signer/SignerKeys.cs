using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>A signer's keys by fingerprint. Keys of a new epoch are loaded on request. Not thread-safe.</summary>
internal sealed class SignerKeys(KeyFileSigner current, ChainId chain, string signatures, CountedLog log) : IDisposable
{
    // Old keys stay, because the node may still use them during an epoch change.
    private readonly List<(ReplicaPublicKeys Public, KeyFileSigner Signer)> _known = [(ReplicaPublicKeys.Of(current.Keys), current)];
    private readonly HashSet<ReplicaSigner> _lost = [];

    /// <summary>The keys in the key file, or their successors once the node has entered the successors' epoch.</summary>
    public ReplicaSigner Current { get; private set; } = current.Keys;

    /// <summary>
    /// Finds keys by fingerprint; null if unknown. If they replace other keys, <paramref name="last"/> is the final epoch of the replaced
    /// keys, as claimed by the node.
    /// </summary>
    public ReplicaSigner? Find(ReadOnlySpan<byte> name, Epoch? last)
    {
        var known = FindKnown(name);
        if (known is not null && _lost.Contains(known))
            return null;
        if (known is not null && last is null)
            return known;
        var wanted = name.ToArray();
        try
        {
            var read = current.Find(found => ReplicaPublicKeys.Of(found).Name.Span.SequenceEqual(wanted), chain, signatures, last);
            if (read is not null && last is not null)
                Current = known ?? read.Keys;
            if (known is not null || read is null)
            {
                read?.Dispose();
                return known;
            }

            _known.Add((ReplicaPublicKeys.Of(read.Keys), read));
            return read.Keys;
        }
        catch (ConfigurationProblemException problem)
        {
            // The node reports the missing keys. Loaded keys remain usable.
            log.Note(problem.Message);
            return known;
        }
    }

    /// <summary>
    /// Switches to the successors of keys whose token is unavailable. Requests for the lost keys are refused from then on: the node
    /// resends them, and each failure of the token would disconnect it again.
    /// </summary>
    public void ReplaceLost(ReadOnlySpan<byte> successor, Epoch last)
    {
        var before = Current;
        if (Find(successor, last) is not null && Current != before)
            _lost.Add(before);
    }

    /// <summary>Whether the keys would survive a restart. Their file may have been removed since they were loaded.</summary>
    public bool AreStored(ReplicaSigner keys)
    {
        if (keys == Current)
            return true;
        try
        {
            using var read = current.Find(
                found => ReplicaPublicKeys.Of(found) == ReplicaPublicKeys.Of(keys), chain, signatures, last: null);
            return read is not null;
        }
        catch (ConfigurationProblemException problem)
        {
            log.Note(problem.Message);
            return false;
        }
    }

    /// <summary>Whether the token signs with the keys of a proposed epoch. Thread-safe.</summary>
    public bool AreUsable(ReplicaSigner keys)
    {
        try
        {
            keys.CheckHsm();
            return true;
        }
        catch (HsmException problem)
        {
            log.Note(problem.Message);
            return false;
        }
    }

    public void Dispose()
    {
        foreach (var (_, signer) in _known)
            signer.Dispose();
    }

    private ReplicaSigner? FindKnown(ReadOnlySpan<byte> name)
    {
        foreach (var (known, signer) in _known)
        {
            if (name.SequenceEqual(known.Name.Span))
                return signer.Keys;
        }

        return null;
    }
}
