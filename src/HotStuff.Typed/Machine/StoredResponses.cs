using System.Text;

namespace HotStuff.Typed;

/// <summary>Stores the responses of recent commands by request id, so that a retried command runs only once.</summary>
/// <remarks>
/// In format 2, all copies of an unnamed command have the same deadline. So its response is a single entry, whose key starts with the
/// deadline. Other responses are found by their id alone, and have a second entry that is ordered by the time at which they expire.
/// </remarks>
internal sealed class StoredResponses(EntryStore store)
{
    // For this many milliseconds after the deadline, a client can still learn for certain whether its command ran.
    private const long Grace = 60_000;

    private const long Day = 24 * 60 * 60_000;

    // After an idle period, many responses expire at once. Each command removes at most this many, so that no command is delayed for long.
    private const int MaxForgotten = 16;

    // The approximate memory overhead of an entry.
    private const int EntryBytes = 64;

    private readonly ResponseQuota _quota = new(store);

    /// <summary>The time by which all responses that are stored now will have expired.</summary>
    public static long AllExpiredAt(in Clock clock) => clock.NextExpiry == Clock.Never ? 0 : clock.Time + (2 * Day);

    /// <summary>The response for a command whose deadline does not let it run; null if it may run.</summary>
    public static byte[]? CheckDeadline(in Envelope command, in Clock clock)
    {
        AnswerKind? kind = command.Deadline < clock.Time - Grace || command.Deadline > clock.Time + Day ? AnswerKind.OutOfTime
            : command.Deadline < clock.Time ? AnswerKind.TooLate
            : null;
        // The chain's time lets a client correct its deadline.
        return kind is null ? null : [(byte)kind, .. clock.IsFormat2 ? OwnKeys.BytesOf(clock.Time) : []];
    }

    /// <summary>The key of a response in format 1. Clients with different names cannot see or claim each other's request ids.</summary>
    public static byte[] Format1KeyOf(in Envelope command, ClientGrant? grant) =>
        [0, (byte)OwnEntry.Format1Response, .. command.Id, .. grant is null ? [] : Encoding.UTF8.GetBytes(grant.Name)];

    /// <summary>
    /// The key of a response in format 2. That of an unnamed command covers the call, so that nobody can claim its id with another call.
    /// </summary>
    public static byte[] KeyOf(in Envelope command, Requester requester) => command.Kind == RequestKind.NamedCommand
        ? [0, (byte)OwnEntry.Response, .. command.Id, .. requester.IdScope]
        : OwnKeys.Of(
            OwnEntry.UnnamedResponse, command.Deadline, Fingerprint.OfBytes([.. command.Id, .. requester.IdScope, .. command.Body]));

    /// <summary>The stored response, or <see cref="AnswerKind.RequestReused"/> if it belongs to another command; null if none.</summary>
    public byte[]? Find(byte[] key, ReadOnlySpan<byte> fingerprint)
    {
        if (!store.Entries.TryGet(key, out var known))
            return null;
        if (key[1] == (byte)OwnEntry.UnnamedResponse)
            return known[(1 + known[0])..].ToArray();
        return known.StartsWith(fingerprint) ? known[fingerprint.Length..].ToArray() : [(byte)AnswerKind.RequestReused];
    }

    /// <inheritdoc cref="ResponseQuota.HasRoom"/>
    public bool HasRoom(ResponsePool pool, Requester requester, long maxBytes, in Clock clock) =>
        _quota.HasRoom(pool, requester, maxBytes, clock);

    /// <summary>Stores a response in format 1, which has no limit.</summary>
    public void AddFormat1(in Envelope command, byte[] key, byte[] fingerprint, byte[] answer, ref Clock clock) =>
        AddWithExpiry(command, key, [.. fingerprint, .. answer], receipt: [], ref clock);

    /// <summary>Stores a response in format 2, and charges it to the requester.</summary>
    public void Add(
        in Envelope command, byte[] key, byte[] fingerprint, byte[] answer, ResponsePool pool, Requester requester, ref Clock clock)
    {
        var isNamed = command.Kind == RequestKind.NamedCommand;
        var bytes = ((isNamed ? 2 : 1) * (EntryBytes + key.Length)) + fingerprint.Length + answer.Length;
        var receipt = _quota.Charge(pool, requester, bytes, ref clock);
        if (isNamed)
        {
            AddWithExpiry(command, key, [.. fingerprint, .. answer], receipt, ref clock);
            return;
        }

        store.Put(key, [(byte)receipt.Length, .. receipt, .. answer]);
        clock.NextDeadline = Math.Min(clock.NextDeadline, command.Deadline);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextExpiry < clock.Time)
            ForgetByExpiry(ref clock);
        if (clock.IsFormat2 && clock.NextDeadline < clock.Time - Grace)
            ForgetByDeadline(ref clock);
    }

    private void ForgetByExpiry(ref Clock clock)
    {
        (var keys, clock.NextExpiry) = OwnKeys.Between(store, OwnEntry.Expiry, clock.NextExpiry, clock.Time, MaxForgotten);
        foreach (var key in keys)
        {
            store.Entries.TryGet(key, out var receipt);
            var kind = receipt.IsEmpty ? OwnEntry.Format1Response : OwnEntry.Response;
            if (!receipt.IsEmpty)
                _quota.Refund(receipt.ToArray(), ref clock);
            store.Delete([0, (byte)kind, .. OwnKeys.RestOf(key)]);
            store.Delete(key);
        }
    }

    private void ForgetByDeadline(ref Clock clock)
    {
        (var keys, clock.NextDeadline) =
            OwnKeys.Between(store, OwnEntry.UnnamedResponse, clock.NextDeadline, clock.Time - Grace, MaxForgotten);
        foreach (var key in keys)
        {
            store.Entries.TryGet(key, out var entry);
            _quota.Refund(entry.Slice(1, entry[0]).ToArray(), ref clock);
            store.Delete(key);
        }
    }

    private void AddWithExpiry(in Envelope command, byte[] key, byte[] entry, byte[] receipt, ref Clock clock)
    {
        var expiry = command.Deadline + (command.Kind == RequestKind.NamedCommand ? Day : Grace);
        store.Put(key, entry);
        store.Put(OwnKeys.Of(OwnEntry.Expiry, expiry, key.AsSpan(2)), receipt);
        clock.NextExpiry = Math.Min(clock.NextExpiry, expiry);
    }
}
