using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>First byte of a <see cref="KeyValueStore"/> command.</summary>
internal enum KeyValueOperation : byte
{
    Noop = 0,
    Get = 1,
    Put = 2,
    Delete = 3,
    CompareAndSwap = 4,
    Increment = 5,
    Scan = 6,

    /// <summary>Valid only as a query. As a command it is malformed.</summary>
    Changes = 7,
}

/// <summary>
/// Builds <see cref="KeyValueStore"/> commands. Keys and values are arbitrary bytes. Keys have 1 to <see cref="MaxKeyBytes"/> bytes. A
/// command must fit <see cref="ProtocolLimits.MaxCommandBytes"/>.
/// </summary>
/// <remarks>
/// Encoding: the operation (1 byte), then these fields, with LEB128 lengths and big-endian integers.
/// No-op: anything. An empty command is a no-op too.
/// Get and delete: key.
/// Put: key length | key | value.
/// Compare and swap: 1 if a value is expected, else 0 | key length | key | (if 1: expected length | expected) | value.
/// Increment: delta (8 bytes) | key.
/// Scan: limit (4 bytes) | start length | start | end.
/// </remarks>
public static class KeyValueCommand
{
    /// <summary>Maximum key length, in bytes.</summary>
    public const int MaxKeyBytes = IStateStore.MaxKeyBytes;

    /// <summary>Maximum entries per scan, regardless of its limit.</summary>
    public const int MaxScanEntries = 10_000;

    /// <summary>Ignores its payload and returns an empty result, for measuring consensus alone.</summary>
    public static byte[] Noop(ReadOnlySpan<byte> payload) => [(byte)KeyValueOperation.Noop, .. payload];

    /// <summary>
    /// Reads a key. The result is <see cref="KeyValueStatus.Value"/> or <see cref="KeyValueStatus.NotFound"/>. Also valid as a query.
    /// </summary>
    public static byte[] Get(ReadOnlySpan<byte> key)
    {
        CheckKey(key);
        return [(byte)KeyValueOperation.Get, .. key];
    }

    /// <summary>Sets a key's value. The result is <see cref="KeyValueStatus.Ok"/>.</summary>
    public static byte[] Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        CheckKey(key);
        return Build([(byte)KeyValueOperation.Put], key, value);
    }

    /// <summary>Removes a key. The result is <see cref="KeyValueStatus.Ok"/> or <see cref="KeyValueStatus.NotFound"/>.</summary>
    public static byte[] Delete(ReadOnlySpan<byte> key)
    {
        CheckKey(key);
        return [(byte)KeyValueOperation.Delete, .. key];
    }

    /// <summary>
    /// Sets a key's value if its current value is <paramref name="expected"/>. The result is <see cref="KeyValueStatus.Ok"/>;
    /// <see cref="KeyValueStatus.Mismatch"/> with the current value; or <see cref="KeyValueStatus.NotFound"/>.
    /// </summary>
    public static byte[] CompareAndSwap(ReadOnlySpan<byte> key, ReadOnlySpan<byte> expected, ReadOnlySpan<byte> value)
    {
        CheckKey(key);
        var command = new byte[2 + KeyValueFields.SizeOf(key) + KeyValueFields.SizeOf(expected) + value.Length];
        command[0] = (byte)KeyValueOperation.CompareAndSwap;
        command[1] = 1;
        var rest = WriteField(command.AsSpan(2), key);
        rest = WriteField(rest, expected);
        value.CopyTo(rest);
        return command;
    }

    /// <summary>
    /// Sets an absent key. The result is <see cref="KeyValueStatus.Ok"/>, or <see cref="KeyValueStatus.Mismatch"/> with the current value.
    /// </summary>
    public static byte[] PutIfAbsent(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        CheckKey(key);
        return Build([(byte)KeyValueOperation.CompareAndSwap, 0], key, value);
    }

    /// <summary>
    /// Adds <paramref name="delta"/> to a key's value, a 64-bit signed integer in decimal digits; an absent key counts as 0. The result is
    /// <see cref="KeyValueStatus.Value"/> with the sum, <see cref="KeyValueStatus.NotANumber"/> or <see cref="KeyValueStatus.Overflow"/>.
    /// </summary>
    public static byte[] Increment(ReadOnlySpan<byte> key, long delta)
    {
        CheckKey(key);
        var command = new byte[1 + 8 + key.Length];
        command[0] = (byte)KeyValueOperation.Increment;
        BinaryPrimitives.WriteInt64BigEndian(command.AsSpan(1), delta);
        key.CopyTo(command.AsSpan(9));
        return command;
    }

    /// <summary>
    /// Reads a range of keys. The result is <see cref="KeyValueStatus.Entries"/>, in ascending byte order. Also valid as a query.
    /// </summary>
    /// <param name="start">Inclusive lower bound; empty for none.</param>
    /// <param name="end">Exclusive upper bound; empty for none.</param>
    /// <param name="limit">Maximum number of entries, 0 or more. The result may be truncated earlier, and then says so.</param>
    public static byte[] Scan(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int limit)
    {
        CheckBound(start);
        CheckBound(end);
        ArgumentOutOfRangeException.ThrowIfNegative(limit);
        Span<byte> head = [(byte)KeyValueOperation.Scan, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(head[1..], limit);
        return Build(head, start, end);
    }

    /// <summary>A <see cref="Scan"/> of the keys that start with <paramref name="prefix"/>.</summary>
    public static byte[] ScanPrefix(ReadOnlySpan<byte> prefix, int limit) => ScanPrefix(prefix, from: [], limit);

    internal static byte[] ScanPrefix(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int limit) =>
        Scan(from.SequenceCompareTo(prefix) > 0 ? from : prefix, EndOf(prefix), limit);

    /// <summary>The exclusive upper bound of a prefix: its last byte below 0xff is incremented, and the rest dropped.</summary>
    internal static byte[] EndOf(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd((byte)0xff).ToArray();
        if (end.Length > 0)
            end[^1]++;
        return end;
    }

    /// <summary>Builds the command that continues a truncated scan; null if the scan is complete.</summary>
    internal static byte[]? ScanRest(ReadOnlySpan<byte> scan, KeyValueResult answer)
    {
        if (!answer.HasMore || answer.Entries.Count == 0)
            return null;
        var left = BinaryPrimitives.ReadInt32BigEndian(scan[1..]) - answer.Entries.Count;
        var end = scan[5..];
        KeyValueFields.TryRead(ref end, out _);
        return left > 0 ? Scan([.. answer.Entries[^1].Key.Span, 0], end, left) : null;
    }

    private static void CheckKey(ReadOnlySpan<byte> key)
    {
        if (key.Length is < 1 or > MaxKeyBytes)
            throw new ArgumentException($"A key has 1 to {MaxKeyBytes} bytes, this one {key.Length}.", nameof(key));
    }

    private static void CheckBound(ReadOnlySpan<byte> bound)
    {
        // The longest key's successor is one byte longer.
        if (bound.Length > MaxKeyBytes + 1)
            throw new ArgumentException($"A bound of a scan has at most {MaxKeyBytes + 1} bytes, this one {bound.Length}.", nameof(bound));
    }

    private static byte[] Build(ReadOnlySpan<byte> head, ReadOnlySpan<byte> field, ReadOnlySpan<byte> rest)
    {
        var command = new byte[head.Length + KeyValueFields.SizeOf(field) + rest.Length];
        head.CopyTo(command);
        rest.CopyTo(WriteField(command.AsSpan(head.Length), field));
        return command;
    }

    private static Span<byte> WriteField(Span<byte> destination, ReadOnlySpan<byte> field)
    {
        var prefix = Varint.Write(destination, field.Length);
        field.CopyTo(destination[prefix..]);
        return destination[(prefix + field.Length)..];
    }
}
