using System.Buffers;
using System.Text;
using System.Text.Json;

namespace HotStuff.Configuration;

/// <summary>Explains syntax errors in files that owners send to each other. .NET names bytes, and counts lines from 0.</summary>
internal static class JsonErrors
{
    private const string Advice = "; mail and chat programs change pasted text, so ask for the file as an attachment";

    public static string Describe(ReadOnlySpan<byte> json, Exception problem)
    {
        var message = problem.Message.ReplaceLineEndings(" ");
        if (problem is not JsonException { LineNumber: { } line, BytePositionInLine: { } position })
            return message;
        for (var skipped = 0; skipped < line; skipped++)
            json = json[(json.IndexOf((byte)'\n') + 1)..];
        var rest = json[(int)Math.Min(position, json.Length)..];
        return DamageAt(rest) is { } damage
            ? $"line {line + 1} {damage}{Advice}"
            : $"line {line + 1}: {message.Split(" LineNumber:")[0]}";
    }

    private static string? DamageAt(ReadOnlySpan<byte> rest) => rest switch
    {
        [(byte)'\r' or (byte)'\n', ..] => "is wrapped in the middle of a value",
        [0xc2, 0xa0, ..] => "has a no-break space",
        [(byte)'>', ..] => "is quoted with >",
        [> 0x7f, ..] when Rune.DecodeFromUtf8(rest, out var character, out _) == OperationStatus.Done =>
            $"has the character U+{character.Value:X4} instead of a plain space or quotation mark",
        _ => null,
    };
}
