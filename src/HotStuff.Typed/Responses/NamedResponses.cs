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

    private static readonly byte[] End = [0, (byte)(OwnEntry.NamedResponse + 1)];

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
        clock.NextNamedExpiry = Math.Min(clock.NextNamedExpiry, expiry);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextNamedExpiry >= clock.Time)
            return;
        foreach (var (key, charge) in NextExpired(ref clock))
        {
            quota.Refund(charge, ref clock);
            store.Delete(IndexKeyOf(OwnKeys.RestOf(key)));
            store.Delete(key);
        }
    }

    private static byte[] IndexKeyOf(ReadOnlySpan<byte> id) => [0, (byte)OwnEntry.RequestId, .. id];

    // Starting at the next expiry skips the tombstones of all earlier responses, even after a restart.
    private List<(byte[] Key, byte[] Charge)> NextExpired(ref Clock clock)
    {
        var expired = new List<(byte[], byte[])>(MaxForgotten);
        using var cursor = store.Entries.OpenCursor();
        cursor.Seek(OwnKeys.Of(OwnEntry.NamedResponse, clock.NextNamedExpiry), End);
        for (var bytes = 0; ; cursor.Next())
        {
            clock.NextNamedExpiry = cursor.IsValid ? OwnKeys.NumberOf(cursor.Key) : Clock.Never;
            if (clock.NextNamedExpiry >= clock.Time || expired.Count == MaxForgotten || bytes >= MaxForgottenBytes)
                return expired;
            expired.Add((cursor.Key.ToArray(), ChargedEntry.ChargeOf(cursor.Value).ToArray()));
            bytes += cursor.Value.Length;
        }
    }
}
