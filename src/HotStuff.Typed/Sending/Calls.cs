using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>Encodes a client's requests, and rejects those that would not arrive as they are.</summary>
internal static class Calls
{
    private const string InvalidText = "is not valid UTF-8, or has half of a surrogate pair";

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="RefusedException">The record cannot be written, or its text would be altered.</exception>
    /// <exception cref="HotStuffClientException">No typed state machine accepts its size.</exception>
    public static byte[] Of(object request, IHotStuffClient client)
    {
        var call = InUtf8(request);
        call = EscapedIfNeeded(request, client) ?? call;
        return call.Length <= HandlerRunner.MaxCallBytes ? call : throw new HotStuffClientException(
            ClientFailure.CommandTooLarge,
            $"{request.GetType().Name} has {call.Length} bytes; a typed request may have {HandlerRunner.MaxCallBytes} on any chain");
    }

    /// <exception cref="RefusedException">The record cannot be written, or its text would be altered.</exception>
    public static byte[] InUtf8(object request)
    {
        var replacements = Utf8TextEncoder.Replacements;
        var call = Write(request, JsonText.Utf8);
        return Utf8TextEncoder.Replacements == replacements
            ? call
            : throw NotSent(request, $"the text at {PathOfReplacement(Envelope.JsonOf(call))} {InvalidText}");
    }

    public static RefusedException NotSent(object request, string problem, Exception? cause = null) =>
        Responses.Refusal(RefusalKind.NotUnderstood, $"{request.GetType().Name} was not sent: {problem}", cause);

    /// <summary>The digest of a caller's request identifier. Replacing invalid text would give two identifiers the same one.</summary>
    public static byte[] IdOf(string identifier, object command)
    {
        try
        {
            return SHA256.HashData(Strict.GetBytes(identifier));
        }
        catch (EncoderFallbackException)
        {
            throw NotSent(command, "its request identifier has half of a surrogate pair, which is not valid in UTF-8");
        }
    }

    // Format 1 compares the bytes of a retry, so all clients of such a chain must write the same ones. Format 2 accepts either form.
    private static byte[]? EscapedIfNeeded(object request, IHotStuffClient client)
    {
        var format = ClientCapabilities.Of(client).Limits()?.TypedFormat;
        if (format >= 2)
            return null;
        var call = Write(request, JsonText.Escaped);
        // A wrapper may hide the format. If the escaped form does not fit, no other client can send it either.
        return format is null && Envelope.CommandBytes + call.Length > ClientCapabilities.MaxCommandBytesOf(client) ? null : call;
    }

    private static byte[] Write(object request, JsonText text)
    {
        try
        {
            return Envelope.Call(request, TypedJson.Latest, text);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or ArgumentException)
        {
            // A web API may pass on records with missing values.
            throw NotSent(request, Misunderstandings.Describe(problem), problem);
        }
    }

    /// <summary>The path of the first name or string with U+FFFD, in the notation of System.Text.Json.</summary>
    private static string PathOfReplacement(ReadOnlySpan<byte> json)
    {
        return $"${Find(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = int.MaxValue }))}";

        static string? Find(JsonElement value) => value.ValueKind switch
        {
            JsonValueKind.String => HasReplacement(value.GetString()!) ? "" : null,
            JsonValueKind.Array => value.EnumerateArray().Select((item, index) => Find(item) is { } rest ? $"[{index}]{rest}" : null)
                .FirstText(),
            JsonValueKind.Object => value.EnumerateObject()
                .Select(member => (HasReplacement(member.Name) ? "" : Find(member.Value)) is { } rest ? $".{member.Name}{rest}" : null)
                .FirstText(),
            _ => null,
        };

        static bool HasReplacement(string text) => text.Contains('\uFFFD', StringComparison.Ordinal);
    }
}
