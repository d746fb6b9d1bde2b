using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Divides the <see cref="ClientTable"/> among the authorities. When the table is full, the authority that uses the most loses a session or
/// a result. Sessions without the grant of a current authority count as one more authority.
/// </summary>
/// <remarks>
/// Evicting a session bars all unknown sessions that are not younger. A flood would thus bar everybody's new sessions, so each authority
/// has its own bar for sessions that start by presenting its grant. Replaying that first batch of an evicted session does no harm: either
/// the grant was accepted, and the eviction has raised this bar, or it is denied again and the session can do nothing.
/// </remarks>
internal sealed class AuthorityShares
{
    private readonly Dictionary<string, Share> _byKey = new(StringComparer.Ordinal);

    // The share without an authority, then the others in the order of their keys. That order breaks ties.
    private readonly List<Share> _all = [new Share()];

    /// <summary>Creates empty shares.</summary>
    /// <param name="authorities">The authorities of the epoch.</param>
    /// <param name="before">The shares of the previous epoch, if it had any.</param>
    /// <param name="height">
    /// The bar of an authority that had no share. Its grants may have been denied until this height, and must not be accepted in a replay.
    /// </param>
    public AuthorityShares(ClientAuthorities authorities, AuthorityShares? before, long height)
    {
        foreach (var key in authorities.Keys)
        {
            var share = new Share { ForgottenBirth = before?._byKey.GetValueOrDefault(key)?.ForgottenBirth ?? height };
            _byKey.Add(key, share);
            _all.Add(share);
        }
    }

    public ClientSession SessionToEvict => _all.MaxBy(share => share.Sessions.Count)!.Sessions.First!.Value;

    public LinkedListNode<KeptResults> ResultsToForget => _all.MaxBy(share => share.KeptBytes)!.Kept.Min!;

    /// <summary>Whether the batch starts a session with a grant whose authority has lost no session that is as young.</summary>
    public bool StartsNewSession(CommandBatch batch)
    {
        var commands = batch.GetEnumerator();
        return batch.FirstSequence == 1 && commands.MoveNext() && RightsCommand.KeyClaimedBy(commands.Current.Span) is { } key
            && batch.Client.Birth.Number > _byKey.GetValueOrDefault(key)?.ForgottenBirth;
    }

    /// <summary>Makes a session the most recently used one of its authority, and moves its results there.</summary>
    public void MarkUsed(ClientSession session)
    {
        var share = session.Grant is { } grant ? _byKey.GetValueOrDefault(grant.AuthorityKey, _all[0]) : _all[0];
        if (session.Share != share)
        {
            foreach (var kept in session.Kept)
            {
                session.Share?.Forget(kept);
                share.Keep(kept);
            }
        }

        session.Share?.Sessions.Remove(session.ActivityInShare);
        share.Sessions.AddLast(session.ActivityInShare);
        session.Share = share;
    }

    /// <summary>Writes each authority's <see cref="Share.ForgottenBirth"/> (8 bytes). All else follows from the client table.</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(8 * _byKey.Count));
        foreach (var share in _all.Skip(1))
            writer.Int64(share.ForgottenBirth);
        destination.Advance(writer.Length);
    }

    public bool TryRestore(ref CanonicalReader reader)
    {
        foreach (var share in _all.Skip(1))
            share.ForgottenBirth = reader.Int64();
        return !reader.Failed && _all.TrueForAll(share => share.ForgottenBirth >= -1);
    }

    /// <summary>The sessions and results of one authority, each with the oldest first.</summary>
    internal sealed class Share
    {
        private static readonly Comparer<LinkedListNode<KeptResults>> ByAge =
            Comparer<LinkedListNode<KeptResults>>.Create((one, other) => one.Value.Order.CompareTo(other.Value.Order));

        public LinkedList<ClientSession> Sessions { get; } = [];

        public SortedSet<LinkedListNode<KeptResults>> Kept { get; } = new(ByAge);

        public long KeptBytes { get; private set; }

        /// <summary>The highest birth height of an evicted session.</summary>
        public long ForgottenBirth { get; set; } = -1;

        public void Keep(LinkedListNode<KeptResults> results)
        {
            Kept.Add(results);
            KeptBytes += results.Value.Bytes;
        }

        public void Forget(LinkedListNode<KeptResults> results)
        {
            Kept.Remove(results);
            KeptBytes -= results.Value.Bytes;
        }

        public void Evict(ClientSession session)
        {
            Sessions.Remove(session.ActivityInShare);
            ForgottenBirth = Math.Max(ForgottenBirth, session.Client.Birth.Number);
        }
    }
}
