using static HotStuff.Typed.StoredResponses;

namespace HotStuff.Typed;

/// <summary>
/// The responses of unnamed commands. All copies of such a command have the same deadline, so its response is a single entry,
/// whose key starts with the deadline.
/// </summary>
/// <remarks>
/// A command with a <see cref="SlotId"/> overwrites the previous response of its slot. So the number of entries follows the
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

    public byte[]? Find(in IdentifiedCommand command)
    {
        if (SlotId.Is(command.Envelope.Id) && store.Entries.TryGet(SlotKeyOf(command.Envelope, command.Requester), out var slot))
        {
            var stored = ChargedEntry.ContentOf(slot)[SlotId.UseBytes..];
            if (stored.StartsWith(command.Fingerprint))
                return stored[command.Fingerprint.Length..].ToArray();
        }

        return FindWithoutSlot(command);
    }

    public byte[]? FindWithoutSlot(in IdentifiedCommand command) =>
        store.Entries.TryGet(OwnKeyOf(command), out var entry) ? ChargedEntry.ContentOf(entry).ToArray() : null;

    public void Add(in IdentifiedCommand command, ResponsePool pool, byte[] answer, ref Clock clock)
    {
        if (!SlotId.Is(command.Envelope.Id) || !TryAddToSlot(command, pool, answer, ref clock))
            AddWithoutSlot(command, pool, answer, ref clock);
    }

    public void AddWithoutSlot(in IdentifiedCommand command, ResponsePool pool, byte[] answer, ref Clock clock)
    {
        var key = OwnKeyOf(command);
        var charge = ResponseQuota.ChargeFor(command.Requester, pool, EntryBytes + key.Length + answer.Length);
        quota.Add(charge, ref clock);
        Put(key, ChargedEntry.Of(charge, [], answer), ref clock);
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

    private static byte[] OwnKeyOf(in IdentifiedCommand command) =>
        OwnKeys.Of(OwnEntry.UnnamedResponse, command.Envelope.Deadline, command.Fingerprint);

    // It is shorter than a command's own key, so the two never collide.
    private static byte[] SlotKeyOf(in Envelope command, Requester requester) =>
        OwnKeys.Of(OwnEntry.UnnamedResponse, command.Deadline | PeriodMask, [.. SlotId.SlotOf(command.Id), .. requester.IdScope]);

    /// <summary>
    /// False if the slot holds a response that may still be needed: that of a later use, or, without authorities, of another session.
    /// </summary>
    private bool TryAddToSlot(in IdentifiedCommand command, ResponsePool pool, byte[] answer, ref Clock clock)
    {
        var key = SlotKeyOf(command.Envelope, command.Requester);
        var use = SlotId.UseOf(command.Envelope.Id);
        byte[] label = [.. use, .. command.Fingerprint];
        var charge = ResponseQuota.ChargeFor(command.Requester, pool, (EntryBytes + key.Length + label.Length + answer.Length) | SizeMask);
        if (!store.Entries.TryGet(key, out var previous))
        {
            quota.Add(charge, ref clock);
        }
        else if (ChargedEntry.ContentOf(previous)[..use.Length].SequenceCompareTo(use) >= 0
            || !quota.TryReplace(ChargedEntry.ChargeOf(previous), charge, ref clock))
        {
            return false;
        }

        Put(key, ChargedEntry.Of(charge, label, answer), ref clock);
        return true;
    }

    private void Put(byte[] key, byte[] entry, ref Clock clock)
    {
        store.Put(key, entry);
        clock.NextDeadline = Math.Min(clock.NextDeadline, OwnKeys.NumberOf(key));
    }
}
