using System.Buffers.Binary;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary>Formats key-value commands and results in <c>hotstuff kv</c> syntax; null if they do not parse.</summary>
/// <remarks>Another state machine's bytes may parse by accident.</remarks>
internal static class KeyValueWords
{
    /// <summary>See <see cref="KeyValueCommand"/> for the encoding.</summary>
    public static string? OfCommand(ReadOnlySpan<byte> command)
    {
        if (command.Length < 2)
            return null;
        var arguments = command[1..];
        return (KeyValueOperation)command[0] switch
        {
            KeyValueOperation.Get => $"get {Printable.Of(arguments)}",
            KeyValueOperation.Put => KeyValueFields.TryRead(ref arguments, out var key)
                ? $"put {Printable.Of(key)} {Printable.Of(arguments)}" : null,
            KeyValueOperation.Delete => $"delete {Printable.Of(arguments)}",
            KeyValueOperation.CompareAndSwap => OfSwap(arguments),
            KeyValueOperation.Increment when arguments.Length > 8 =>
                $"incr {Printable.Of(arguments[8..])} {BinaryPrimitives.ReadInt64BigEndian(arguments)}",
            KeyValueOperation.Scan when arguments.Length > 4 => "scan",
            _ => null,
        };
    }

    public static string? OfResult(ReadOnlyMemory<byte> result) => KeyValueResult.TryRead(result) switch
    {
        { Status: KeyValueStatus.Value, Value: var value } => $"value {Printable.Of(value.Span)}",
        { Status: KeyValueStatus.Mismatch, Value: var value } => $"mismatch: the value is {Printable.Of(value.Span)}",
        { Status: KeyValueStatus.Entries, Entries: var entries } =>
            string.Join(", ", entries.Select(entry => $"{Printable.Of(entry.Key.Span)} = {Printable.Of(entry.Value.Span)}")),
        { Status: KeyValueStatus.Ok } => "ok",
        { Status: KeyValueStatus.NotFound } => "the key has no value",
        { Status: var status } => status.ToString(),
        null => null,
    };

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
            ? $"cas {Printable.Of(key)} {Printable.Of(expected)} {Printable.Of(rest)}"
            : $"put {Printable.Of(key)} {Printable.Of(rest)}, if it has no value";
    }
}
