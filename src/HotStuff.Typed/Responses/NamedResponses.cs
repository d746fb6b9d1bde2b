using System.Buffers.Binary;
using static HotStuff.Typed.StoredResponses;

namespace HotStuff.Typed;

/// <summary>The responses of named commands: a queue in order of expiry, and an index from request id to expiry.</summary>
/// <remarks>
/// Request ids are random, so compactions, checkpoints and replicas that catch up must keep revisiting whatever is stored under them. Here
/// that is only the index, with 42 bytes for an id. The responses are added at one end of their range, and removed at the other.
/// </remarks>
internal sealed class NamedResponses(EntryStore store, ResponseQuota quota, ResponseRetention retention)
{
    // What a response is charged for its two entries, in addition to its own bytes.
    private const int OverheadBytes = 200;

    // Removing a response reads it, and a caller can make many large ones expire together.
    private const int MaxForgottenBytes = 16 * 1024;

    private readonly ExpiringResponses _expiring = new(store);

    public byte[]? Find(byte[] id, byte[] fingerprint)
    {
        if (!store.Entries.TryGet(IndexKeyOf(id), out var expiry))
            return null;
        store.Entries.TryGet(OwnKeys.Of(OwnEntry.NamedResponse, BinaryPrimitives.ReadInt64BigEndian(expiry), id), out var entry);
        return AnswerIn(ChargedEntry.ContentOf(entry), fingerprint);
    }

    public void Add(byte[] id, in IdentifiedCommand command, ResponsePool pool, byte[] answer, ref Clock clock)
    {
        var expiry = retention.Assign(command.Envelope);
        var charge = ResponseQuota.ChargeFor(command.Requester, pool, OverheadBytes + answer.Length);
        quota.Add(charge, ref clock);
        store.Put(IndexKeyOf(id), OwnKeys.BytesOf(expiry));
        store.Put(OwnKeys.Of(OwnEntry.NamedResponse, expiry, id), ChargedEntry.Of(charge, command.Fingerprint, answer));
        _expiring.NoteAdded(expiry);
        clock.NextNamedExpiry = Math.Min(clock.NextNamedExpiry, expiry);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextNamedExpiry >= clock.Time)
            return;
        for (var (count, bytes) = (0, 0); _expiring.First(clock) is { } first; count++)
        {
            clock.NextNamedExpiry = first.Expiry;
            if (first.Expiry >= clock.Time || count == MaxForgotten || bytes >= MaxForgottenBytes)
                return;
            quota.Refund(first.Charge, ref clock);
            store.Delete(IndexKeyOf(OwnKeys.RestOf(first.Key)));
            store.Delete(first.Key);
            _expiring.NoteFirstDeleted();
            bytes += first.Length;
        }

        clock.NextNamedExpiry = Clock.Never;
    }

    private static byte[] IndexKeyOf(ReadOnlySpan<byte> id) => [0, (byte)OwnEntry.RequestId, .. id];
}
