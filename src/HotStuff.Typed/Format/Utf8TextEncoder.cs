using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Unicode;

namespace HotStuff.Typed;

/// <summary>
/// Escapes only the characters that JSON forbids in a string: the quote, the backslash, and those below U+0020. The encoders of .NET
/// consult Unicode tables, which change between runtimes, so replicas could store different bytes.
/// </summary>
internal sealed class Utf8TextEncoder : JavaScriptEncoder
{
    private static readonly char[] Forbidden = ['"', '\\', .. Enumerable.Range(0, ' ').Select(code => (char)code)];
    private static readonly SearchValues<byte> ForbiddenBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Forbidden));
    private static readonly SearchValues<char> ForbiddenChars = SearchValues.Create(Forbidden);

    public static Utf8TextEncoder Instance { get; } = new();

    /// <summary>Changes whenever this thread writes U+FFFD in place of invalid text. A U+FFFD in the text itself does not count.</summary>
    [field: ThreadStatic]
    public static long Replacements { get; private set; }

    public override int MaxOutputCharactersPerInputCharacter => @"\u0000".Length;

    public override bool WillEncode(int unicodeScalar) => unicodeScalar is < ' ' or '"' or '\\';

    public override int FindFirstCharacterToEncodeUtf8(ReadOnlySpan<byte> utf8Text) =>
        Utf8.IsValid(utf8Text) ? utf8Text.IndexOfAny(ForbiddenBytes) : base.FindFirstCharacterToEncodeUtf8(utf8Text);

    // Surrogates take the slow path, which replaces an unpaired one with U+FFFD.
    public override unsafe int FindFirstCharacterToEncode(char* text, int textLength)
    {
        var letters = new ReadOnlySpan<char>(text, textLength);
        return (int)Math.Min((uint)letters.IndexOfAny(ForbiddenChars), (uint)letters.IndexOfAnyInRange('\uD800', '\uDFFF'));
    }

    public override unsafe bool TryEncodeUnicodeScalar(int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten)
    {
        if (unicodeScalar == Rune.ReplacementChar.Value)
            Replacements++;
        var text = unicodeScalar switch
        {
            '"' => "\\\"",
            '\\' => @"\\",
            '\n' => @"\n",
            '\r' => @"\r",
            '\t' => @"\t",
            < ' ' => string.Create(CultureInfo.InvariantCulture, $@"\u{unicodeScalar:X4}"),
            _ => char.ConvertFromUtf32(unicodeScalar),
        };
        var fits = text.TryCopyTo(new Span<char>(buffer, bufferLength));
        numberOfCharactersWritten = fits ? text.Length : 0;
        return fits;
    }
}
