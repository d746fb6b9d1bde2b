using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;

namespace HotStuff.CommandLine;

/// <summary>The digest of a genesis file that its members read to each other: nine groups of five characters.</summary>
/// <remarks>
/// A hostile assembler chooses both of the files that it shows to different members, so it needs only a collision, which costs the square
/// root of a preimage. The 225 bits make that about 2^112 hashes.
/// </remarks>
internal static class Fingerprint
{
    // Crockford's base 32, which omits the letters that resemble digits.
    private const string Alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    private const int BitsPerCharacter = 5;
    private const int GroupLength = 5;
    private const int Groups = 9;

    public static string Of(ReadOnlySpan<byte> content)
    {
        var hash = new BigInteger(SHA256.HashData(content), isUnsigned: true, isBigEndian: true);
        var characters = Enumerable.Range(1, Groups * GroupLength)
            .Select(i => Alphabet[(int)((hash >> (SHA256.HashSizeInBits - (i * BitsPerCharacter))) % Alphabet.Length)]);
        return string.Join('-', characters.Chunk(GroupLength).Select(group => new string(group)));
    }

    /// <summary>Requires that typed text is the fingerprint of a genesis file, or the digest of an epoch file.</summary>
    /// <exception cref="ProblemException">The text is malformed, or differs.</exception>
    public static void Require(string file, string actual, string typed)
    {
        var (expected, given) = (Normalized(actual), Normalized(typed));
        var isGrouped = expected.Length == Groups * GroupLength;
        var (name, alphabet, form) = isGrouped
            ? ("fingerprint", Alphabet, $"{Groups} groups of {GroupLength} characters")
            : ("digest", Alphabet[..16], $"{expected.Length} hexadecimal digits");
        var slip = given.AsSpan().IndexOfAnyExcept(alphabet) is >= 0 and var stray ? $"the character '{given[stray]}'"
            : given.Length != expected.Length ? $"{given.Length} characters"
            : null;
        if (slip is not null)
            throw ProblemException.Usage($"--fingerprint is '{typed}', which has {slip}; allowed: the whole {name} of {file}, {form}");
        if (given.AsSpan().CommonPrefixLength(expected) is var same && same < expected.Length)
        {
            var place = isGrouped ? $"group {(same / GroupLength) + 1}" : $"digit {same + 1}";
            throw new ProblemException($"{file} has the {name} {actual}, not {typed}. The first difference is in {place}: "
                + "ask for it again. Unless it was misheard or mistyped, the members have different files");
        }
    }

    // Pasted text can have any kind of space or dash, and invisible characters.
    private static string Normalized(string text) => string.Concat(text.ToUpperInvariant()
        .Where(c => !char.IsWhiteSpace(c) && char.GetUnicodeCategory(c) is not (UnicodeCategory.DashPunctuation or UnicodeCategory.Format)))
        .Replace('O', '0').Replace('I', '1').Replace('L', '1');
}
