using System.Security.Cryptography;

namespace HotStuff.PrivateValues;

/// <summary>The keys of the entries of private values (docs/internals/private-values.md).</summary>
internal static class LedgerKeys
{
    private const int HeadBytes = 3;

    // A row's key may be as long as any other, so its end is hashed.
    private const int MaxRowKeyBytes = 512;

    public static byte[] Row(string sender) => Of('v', sender);

    public static byte[] Row(string sender, Guid id) => Of('v', sender, rest: Ids.BytesOf(id));

    public static byte[] Request(string sender, byte[] digest) => Of('r', sender, rest: digest);

    public static byte[] Timer(string sender, Guid pack) => Of('t', sender, rest: Ids.BytesOf(pack));

    public static byte[] Contacts(string member) => Of('c', member);

    public static byte[] Account(string holder, string sender = "") => Of('a', holder, sender);

    public static byte[] Queue(string holder, string sender, Work queue) => Of('q', holder, sender, [(byte)queue]);

    public static byte[] Due(string holder, string sender, long time) => Of('d', holder, sender, OwnKeys.BytesOf(time));

    public static byte[] HeldBy(ReadOnlySpan<byte> row) =>
        Of('h', "", rest: row.Length < MaxRowKeyBytes ? row : [.. row[..MaxRowKeyBytes], .. SHA256.HashData(row)]);

    /// <summary>The member whose values an entry describes; null for contacts, for the lists of rows, and for other keys.</summary>
    public static string? SenderIn(ReadOnlySpan<byte> key) => key switch
    {
        [0, (byte)OwnEntry.PrivateValue, (byte)'v' or (byte)'r', ..] => MemberAt(key, 0),
        [0, (byte)OwnEntry.PrivateValue, (byte)'a' or (byte)'q' or (byte)'d', ..] => MemberAt(key, 1),
        _ => null,
    };

    private static string MemberAt(ReadOnlySpan<byte> key, int index) =>
        Convert.ToHexStringLower(key.Slice(HeadBytes + (index * Ids.MemberBytes), Ids.MemberBytes));

    private static byte[] Of(char kind, string first, string second = "", ReadOnlySpan<byte> rest = default)
    {
        var key = new byte[HeadBytes + ((first.Length + second.Length) / 2) + rest.Length];
        (key[1], key[2]) = ((byte)OwnEntry.PrivateValue, (byte)kind);
        Convert.FromHexString(first, key.AsSpan(HeadBytes), out _, out var written);
        Convert.FromHexString(second, key.AsSpan(HeadBytes + written), out _, out _);
        rest.CopyTo(key.AsSpan(^rest.Length));
        return key;
    }
}
