using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>The second byte of internal keys, which are not table rows. Their first byte is 0 (docs/versions.md, "Formats").</summary>
internal enum OwnEntry : byte
{
    Clock = (byte)'c',
    Expiry = (byte)'e',
    Change = (byte)'j',
    Request = (byte)'r',
    Timer = (byte)'t',
}

/// <summary>The state's counters, stored in one entry. Times are Unix milliseconds.</summary>
/// <param name="Version">The version of the last command; 0 before the first.</param>
/// <param name="Time">The time of the last command.</param>
/// <param name="Timers">The number of timers ever set.</param>
/// <param name="NextTimer">The due time of the earliest timer. Storing it saves most commands a scan.</param>
/// <param name="NextExpiry">The time at which the next stored response expires.</param>
/// <param name="LastChange">The number of the last change.</param>
/// <param name="LastDropped">The number of the last change that is no longer retained.</param>
/// <param name="DroppedHeight">The height of that change.</param>
/// <param name="ChangeBytes">The size of the retained changes.</param>
internal record struct Clock(
    int Version,
    long Time,
    long Timers,
    long NextTimer,
    long NextExpiry,
    long LastChange,
    long LastDropped,
    long DroppedHeight,
    long ChangeBytes)
{
    public const long Never = long.MaxValue;

    private static ReadOnlySpan<byte> Key => [0, (byte)OwnEntry.Clock];

    public static Clock Read(EntryStore store)
    {
        if (!store.Entries.TryGet(Key, out var bytes))
            return new Clock { NextTimer = Never, NextExpiry = Never };
        var from = new CanonicalReader(bytes);
        return new Clock(
            from.Int32(), from.Int64(), from.Int64(), from.Int64(), from.Int64(), from.Int64(), from.Int64(), from.Int64(), from.Int64());
    }

    public readonly void Write(EntryStore store)
    {
        Span<byte> bytes = stackalloc byte[4 + (8 * 8)];
        var writer = new CanonicalWriter(bytes);
        writer.Int32(Version);
        ReadOnlySpan<long> numbers = [Time, Timers, NextTimer, NextExpiry, LastChange, LastDropped, DroppedHeight, ChangeBytes];
        foreach (var number in numbers)
            writer.Int64(number);
        store.Put(Key, bytes);
    }
}

/// <summary>Internal keys that are ordered by a number.</summary>
internal static class OwnKeys
{
    private const int HeadBytes = 2 + 8;

    public static byte[] Of(OwnEntry kind, long number, ReadOnlySpan<byte> rest = default)
    {
        var key = new byte[HeadBytes + rest.Length];
        key[1] = (byte)kind;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), number);
        rest.CopyTo(key.AsSpan(HeadBytes));
        return key;
    }

    public static ReadOnlySpan<byte> RestOf(byte[] key) => key.AsSpan(HeadBytes);

    /// <summary>
    /// Finds the first key of the same kind at or after the given key, and its number. Starting at that key skips the tombstones of deleted
    /// keys on disk.
    /// </summary>
    public static (byte[]? Key, long Number) FirstFrom(EntryStore store, byte[] first)
    {
        using var cursor = store.Entries.OpenCursor();
        cursor.Seek(first);
        return cursor.IsValid && cursor.Key.StartsWith(first.AsSpan(0, 2))
            ? (cursor.Key.ToArray(), BinaryPrimitives.ReadInt64BigEndian(cursor.Key[2..]))
            : (null, Clock.Never);
    }
}

/// <summary>Stores the responses of recent commands by request id, so that a retried command runs only once.</summary>
internal sealed class Requests(EntryStore store)
{
    // For this many milliseconds after the deadline, a client can still learn for certain whether its command ran.
    private const long Grace = 60_000;

    private const long Day = 24 * 60 * 60_000;
    private const int FingerprintBytes = 16;

    // After an idle period, many responses expire at once. Each command removes at most this many, so that no command is delayed for long.
    private const int MaxForgotten = 16;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _fingerprint = new byte[SHA256.HashSizeInBytes];
    private byte[] _key = [];

    /// <summary>
    /// Returns the response if the command must not run. Otherwise returns null, and the caller runs the command and calls
    /// <see cref="Add"/>.
    /// </summary>
    public byte[]? Find(in Envelope command, ClientGrant? grant, long now)
    {
        // The key includes the client's name, so clients with different names cannot see or claim each other's request ids.
        _key = [0, (byte)OwnEntry.Request, .. command.Id, .. grant is null ? [] : Encoding.UTF8.GetBytes(grant.Name)];
        _hash.AppendData(command.Body);
        _hash.GetHashAndReset(_fingerprint);
        if (store.Entries.TryGet(_key, out var known))
            return known.StartsWith(Fingerprint) ? known[FingerprintBytes..].ToArray() : [(byte)AnswerKind.RequestReused];
        return command.Deadline < now - Grace || command.Deadline > now + Day ? [(byte)AnswerKind.OutOfTime]
            : command.Deadline < now ? [(byte)AnswerKind.TooLate]
            : null;
    }

    public void Add(in Envelope command, ReadOnlySpan<byte> answer, ref Clock clock)
    {
        var expiry = command.Deadline + (command.Kind == RequestKind.NamedCommand ? Day : Grace);
        store.Put(_key, [.. Fingerprint, .. answer]);
        store.Put(OwnKeys.Of(OwnEntry.Expiry, expiry, _key.AsSpan(2)), []);
        clock.NextExpiry = Math.Min(clock.NextExpiry, expiry);
    }

    public void ForgetOld(ref Clock clock)
    {
        if (clock.NextExpiry >= clock.Time)
            return;
        var (key, expiry) = OwnKeys.FirstFrom(store, OwnKeys.Of(OwnEntry.Expiry, clock.NextExpiry));
        for (var i = 0; i < MaxForgotten && expiry < clock.Time; i++)
        {
            store.Delete([0, (byte)OwnEntry.Request, .. OwnKeys.RestOf(key!)]);
            store.Delete(key);
            (key, expiry) = OwnKeys.FirstFrom(store, key!);
        }

        clock.NextExpiry = expiry;
    }

    private ReadOnlySpan<byte> Fingerprint => _fingerprint.AsSpan(0, FingerprintBytes);
}
