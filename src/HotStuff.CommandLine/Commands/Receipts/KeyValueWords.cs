using System.Buffers.Binary;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary>Formats a command of the key-value store and its result. See <see cref="KeyValueCommand"/> for the encoding.</summary>
internal static class KeyValueWords
{
    /// <summary>Null unless the store can give this result for this command.</summary>
    public static (string Command, string Result)? Of(ReadOnlySpan<byte> command, ReadOnlyMemory<byte> result) =>
        command.Length > 1 && KeyValueResult.TryRead(result) is { } read
        && OfCommand((KeyValueOperation)command[0], command[1..], read.Status) is { } words
            ? (words, OfResult(read))
            : null;

    private static string? OfCommand(KeyValueOperation operation, ReadOnlySpan<byte> rest, KeyValueStatus status) =>
        (operation, status) switch
        {
            (KeyValueOperation.Put or KeyValueOperation.CompareAndSwap, KeyValueStatus.QuotaExceeded) =>
                OfCommand(operation, rest, KeyValueStatus.Ok),
            (KeyValueOperation.Increment, KeyValueStatus.QuotaExceeded) => OfCommand(operation, rest, KeyValueStatus.Value),
            (KeyValueOperation.Get, KeyValueStatus.Value or KeyValueStatus.NotFound) => $"get {Exact.Word(rest)}",
            (KeyValueOperation.Put, KeyValueStatus.Ok) when KeyValueFields.TryRead(ref rest, out var key) =>
                $"put {Exact.Word(key)} {Exact.Word(rest)}",
            (KeyValueOperation.Delete, KeyValueStatus.Ok or KeyValueStatus.NotFound) => $"delete {Exact.Word(rest)}",
            (KeyValueOperation.CompareAndSwap, KeyValueStatus.Ok or KeyValueStatus.NotFound or KeyValueStatus.Mismatch) => OfSwap(rest),
            (KeyValueOperation.Increment, KeyValueStatus.Value or KeyValueStatus.NotANumber or KeyValueStatus.Overflow)
                when rest.Length > 8 => $"incr {Exact.Word(rest[8..])} {BinaryPrimitives.ReadInt64BigEndian(rest)}",
            (KeyValueOperation.Scan, KeyValueStatus.Entries) when rest.Length > 4 => OfScan(rest),
            _ => null,
        };

    private static string OfResult(KeyValueResult result) => result.Status switch
    {
        KeyValueStatus.Value => $"value {Exact.Word(result.Value.Span)}",
        KeyValueStatus.Mismatch => $"mismatch: the value is {Exact.Word(result.Value.Span)}",
        KeyValueStatus.Entries => string.Join(
            ", ",
            result.Entries.Select(entry => $"{Exact.Word(entry.Key.Span)} = {Exact.Word(entry.Value.Span)}").DefaultIfEmpty("no entries"))
            + (result.HasMore ? "; there are more" : ""),
        KeyValueStatus.Ok => "ok",
        KeyValueStatus.NotFound => "the key has no value",
        var status => status.ToString(),
    };

    private static string? OfScan(ReadOnlySpan<byte> arguments)
    {
        var end = arguments[4..];
        return KeyValueFields.TryRead(ref end, out var start)
            ? $"scan from {Exact.Word(start)} {(end.IsEmpty ? "without an end" : $"before {Exact.Word(end)}")}, "
                + $"limit {BinaryPrimitives.ReadInt32BigEndian(arguments)}"
            : null;
    }

    private static string? OfSwap(ReadOnlySpan<byte> arguments)
    {
        var expects = arguments[0] == 1;
        var rest = arguments[1..];
        ReadOnlySpan<byte> expected = [];
        if (arguments[0] > 1
            || !KeyValueFields.TryRead(ref rest, out var key)
            || (expects && !KeyValueFields.TryRead(ref rest, out expected)))
            return null;
        return expects
            ? $"cas {Exact.Word(key)} {Exact.Word(expected)} {Exact.Word(rest)}"
            : $"put {Exact.Word(key)} {Exact.Word(rest)}, if it has no value";
    }
}
