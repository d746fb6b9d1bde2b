using System.Text;
using static HotStuff.Typed.StoredResponses;

namespace HotStuff.Typed;

/// <summary>
/// The responses that earlier formats have stored. Those of format 1, and of named commands in format 2, are under their id, with a second
/// entry that is ordered by the time at which they expire. After a move to a later format, all stay until that time.
/// </summary>
internal sealed class LegacyResponses(MachineState state, ResponseQuota quota, NamedResponses named)
{
    public static bool Exist(in Clock clock) => clock.NextExpiry != Clock.Never;

    public byte[]? Find(in IdentifiedCommand command) => FindFormat3(command) ?? FindFormat2(command) ?? FindAfterFormat1(command);

    public byte[]? FindFormat1(in Envelope command, byte[] fingerprint) => Find(Format1KeyOf(command), fingerprint);

    public void AddFormat1(in IdentifiedCommand command, byte[] answer) =>
        Add(command, Format1KeyOf(command.Envelope), [.. command.Fingerprint, .. answer], charge: []);

    public void AddFormat2(in IdentifiedCommand command, ResponsePool pool, byte[] answer)
    {
        var key = Format2KeyOf(command);
        byte[] entry = [.. command.Fingerprint, .. answer];
        var charge = ResponseQuota.ChargeFor(command.Requester, pool, (2 * (EntryBytes + key.Length)) + entry.Length);
        quota.Add(charge, ref state.Clock);
        Add(command, key, entry, charge);
    }

    public void ForgetOld()
    {
        var store = state.Store;
        ref var clock = ref state.Clock;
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

    private static byte[] Format2KeyOf(in IdentifiedCommand command) =>
        [0, (byte)OwnEntry.Format2Response, .. command.Envelope.Id, .. command.Requester.IdScope];

    /// <summary>Clients with different names cannot see or claim each other's request ids.</summary>
    private byte[] Format1KeyOf(in Envelope command) =>
        [0, (byte)OwnEntry.Format1Response, .. command.Id, .. Encoding.UTF8.GetBytes(state.Caller?.Name ?? "")];

    private byte[]? FindFormat3(in IdentifiedCommand command) => command.IsNamed && state.Clock.Time <= state.Clock.Format3ResponsesUntil
        ? named.Find(Format3Responses.ShortIdOf(command), command.Fingerprint)
        : null;

    private byte[]? FindFormat2(in IdentifiedCommand command) =>
        command.IsNamed && Exist(state.Clock) ? Find(Format2KeyOf(command), command.Fingerprint) : null;

    /// <summary>After the move, a retry may have UTF-8 where the first attempt had escapes.</summary>
    private byte[]? FindAfterFormat1(in IdentifiedCommand command)
    {
        if (state.Clock.Time > state.Clock.Format1ResponsesUntil)
            return null;
        var known = FindFormat1(command.Envelope, Fingerprint.InFormat1(command.Envelope.Body));
        return known is [(byte)AnswerKind.RequestReused] && command.Record is { } record && TryEscape(record) is { } escaped
            ? FindFormat1(command.Envelope, Fingerprint.InFormat1(escaped))
            : known;
    }

    private byte[]? TryEscape(object record) => RuleFailures.TryEncode(() => Envelope.Call(record, state.JsonRules, JsonText.Escaped));

    private byte[]? Find(byte[] key, byte[] fingerprint) =>
        state.Store.Entries.TryGet(key, out var known) ? AnswerIn(known, fingerprint) : null;

    private void Add(in IdentifiedCommand command, byte[] key, byte[] entry, byte[] charge)
    {
        var expiry = command.IsNamed ? state.Retention.Assign(command.Envelope) : command.Envelope.Deadline + Grace;
        state.Store.Put(key, entry);
        state.Store.Put(OwnKeys.Of(OwnEntry.Expiry, expiry, key.AsSpan(2)), charge);
        state.Clock.NextExpiry = Math.Min(state.Clock.NextExpiry, expiry);
    }
}
