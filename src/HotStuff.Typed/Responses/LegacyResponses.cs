using System.Text;
using static HotStuff.Typed.StoredResponses;

namespace HotStuff.Typed;

/// <summary>
/// All responses of format 1, and those of named commands in format 2. Each is stored under its id, and has a second entry that is ordered
/// by the time at which it expires. After a move to a later format, they stay until that time.
/// </summary>
internal sealed class LegacyResponses(EntryStore store, ResponseQuota quota)
{
    public static bool Exist(in Clock clock) => clock.NextExpiry != Clock.Never;

    /// <summary>The time by which all responses that are stored now will have expired.</summary>
    public static long AllExpiredAt(in Clock clock) => Exist(clock) ? clock.Time + (2 * Day) : 0;

    /// <summary>Clients with different names cannot see or claim each other's request ids.</summary>
    public static byte[] Format1KeyOf(in Envelope command, ClientGrant? grant) =>
        [0, (byte)OwnEntry.Format1Response, .. command.Id, .. grant is null ? [] : Encoding.UTF8.GetBytes(grant.Name)];

    public static byte[] Format2KeyOf(in Envelope command, Requester requester) =>
        [0, (byte)OwnEntry.Format2Response, .. command.Id, .. requester.IdScope];

    public byte[]? Find(byte[] key, ReadOnlySpan<byte> fingerprint) =>
        store.Entries.TryGet(key, out var known) ? AnswerIn(known, fingerprint) : null;

    /// <summary>Format 1 has no limit.</summary>
    public void AddFormat1(in Envelope command, byte[] key, byte[] fingerprint, byte[] answer, ref Clock clock) =>
        Add(command, key, [.. fingerprint, .. answer], charge: [], ref clock);

    public void AddFormat2(in Envelope command, in NewResponse response, ref Clock clock)
    {
        var key = Format2KeyOf(command, response.Requester);
        byte[] entry = [.. response.Fingerprint, .. response.Answer];
        var charge = ResponseQuota.ChargeFor(response, (2 * (EntryBytes + key.Length)) + entry.Length);
        quota.Add(charge, ref clock);
        Add(command, key, entry, charge, ref clock);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextExpiry >= clock.Time)
            return;
        (var keys, clock.NextExpiry) = OwnKeys.Between(store, OwnEntry.Expiry, clock.NextExpiry, clock.Time, MaxForgotten);
        foreach (var key in keys)
        {
            store.Entries.TryGet(key, out var charge);
            var kind = charge.IsEmpty ? OwnEntry.Format1Response : OwnEntry.Format2Response;
            if (!charge.IsEmpty)
                quota.Refund(charge.ToArray(), ref clock);
            store.Delete([0, (byte)kind, .. OwnKeys.RestOf(key)]);
            store.Delete(key);
        }
    }

    private void Add(in Envelope command, byte[] key, byte[] entry, byte[] charge, ref Clock clock)
    {
        var expiry = command.Deadline + (command.Kind == RequestKind.NamedCommand ? Day : Grace);
        store.Put(key, entry);
        store.Put(OwnKeys.Of(OwnEntry.Expiry, expiry, key.AsSpan(2)), charge);
        clock.NextExpiry = Math.Min(clock.NextExpiry, expiry);
    }
}
