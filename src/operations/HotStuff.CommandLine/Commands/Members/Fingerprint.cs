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

    /// <summary>Compares all characters, but ignores case, spaces and hyphens.</summary>
    public static bool AreEqual(string one, string other) => Bare(one).Equals(Bare(other), StringComparison.OrdinalIgnoreCase);

    private static string Bare(string text) => string.Concat(text.Where(c => c is not (' ' or '-')));
}
