using static HotStuff.Typed.StoredResponses;

namespace HotStuff.Typed;

/// <summary>
/// The responses of unnamed commands from format 2. All copies of such a command have the same deadline, so its response is a single entry,
/// whose key starts with the deadline.
/// </summary>
/// <remarks>
/// In format 3, a command with a <see cref="SlotId"/> overwrites the previous response of its slot. So the number of entries follows the
/// number of commands in flight, and not their rate.
/// </remarks>
internal sealed class UnnamedResponses(EntryStore store, ResponseQuota quota)
{
    // A slot has one entry for each period of about 8 s in which its deadlines lie, and the entry expires with the period.
    private const long PeriodMask = 8191;

    // Sizes are rounded up, so that most responses take over the charge of the one that they overwrite.
    private const int SizeMask = 63;

    /// <summary>It covers the call, so that nobody can claim the command's id with another call.</summary>
    public static byte[] FingerprintOf(in Envelope command, Requester requester) =>
        Fingerprint.OfBytes([.. command.Id, .. requester.IdScope, .. command.Body]);

    public byte[]? Find(in Envelope command, Requester requester, byte[] fingerprint, in Clock clock)
    {
        if (HasSlot(command, clock) && store.Entries.TryGet(SlotKeyOf(command, requester), out var slot))
        {
            var stored = ChargedEntry.ContentOf(slot)[SlotId.UseBytes..];
            if (stored.StartsWith(fingerprint))
                return stored[fingerprint.Length..].ToArray();
        }

        return store.Entries.TryGet(OwnKeyOf(command, fingerprint), out var entry) ? ChargedEntry.ContentOf(entry).ToArray() : null;
    }

    public void Add(in Envelope command, in NewResponse response, ref Clock clock)
    {
        if (HasSlot(command, clock) && TryAddToSlot(command, response, ref clock))
            return;
        var key = OwnKeyOf(command, response.Fingerprint);
        var charge = ResponseQuota.ChargeFor(response, EntryBytes + key.Length + response.Answer.Length);
        quota.Add(charge, ref clock);
        Put(key, ChargedEntry.Of(charge, [], response.Answer), ref clock);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextDeadline >= clock.Time - Grace)
            return;
        (var keys, clock.NextDeadline) =
            OwnKeys.Between(store, OwnEntry.UnnamedResponse, clock.NextDeadline, clock.Time - Grace, MaxForgotten);
        foreach (var key in keys)
        {
            store.Entries.TryGet(key, out var entry);
            quota.Refund(ChargedEntry.ChargeOf(entry).ToArray(), ref clock);
            store.Delete(key);
        }
    }

    private static bool HasSlot(in Envelope command, in Clock clock) => clock.IsFormat3 && SlotId.Is(command.Id);

    private static byte[] OwnKeyOf(in Envelope command, byte[] fingerprint) =>
        OwnKeys.Of(OwnEntry.UnnamedResponse, command.Deadline, fingerprint);

    // It is shorter than a command's own key, so the two never collide.
    private static byte[] SlotKeyOf(in Envelope command, Requester requester) =>
        OwnKeys.Of(OwnEntry.UnnamedResponse, command.Deadline | PeriodMask, [.. SlotId.SlotOf(command.Id), .. requester.IdScope]);

    /// <summary>
    /// False if the slot holds a response that may still be needed: that of a later use, or, without authorities, of another session.
    /// </summary>
    private bool TryAddToSlot(in Envelope command, in NewResponse response, ref Clock clock)
    {
        var key = SlotKeyOf(command, response.Requester);
        var use = SlotId.UseOf(command.Id);
        byte[] label = [.. use, .. response.Fingerprint];
        var charge = ResponseQuota.ChargeFor(response, (EntryBytes + key.Length + label.Length + response.Answer.Length) | SizeMask);
        if (!store.Entries.TryGet(key, out var previous))
        {
            quota.Add(charge, ref clock);
        }
        else if (ChargedEntry.ContentOf(previous)[..use.Length].SequenceCompareTo(use) >= 0
            || !quota.TryReplace(ChargedEntry.ChargeOf(previous), charge, ref clock))
        {
            return false;
        }

        Put(key, ChargedEntry.Of(charge, label, response.Answer), ref clock);
        return true;
    }

    private void Put(byte[] key, byte[] entry, ref Clock clock)
    {
        store.Put(key, entry);
        clock.NextDeadline = Math.Min(clock.NextDeadline, OwnKeys.NumberOf(key));
    }
}
