using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;

namespace HotStuff.Typed;

/// <summary>Turns the key of a page's last entry into a cursor, and back (docs/internals/typed-encoding.md).</summary>
/// <remarks>
/// That entry can be of a row that the page omits, so it is encrypted. It is authenticated too, because a caller who could choose where a
/// page starts would find such keys by bisection. All replicas must give the same cursor, so its tag serves as the nonce.
/// </remarks>
internal static class PageCursors
{
    private const int TagBytes = 16;
    private const int LengthBytes = 2;

    // Hides the exact length of a key.
    private const int PaddingBytes = 32;

    private static ReadOnlySpan<byte> SecretKey => [0, (byte)OwnEntry.CursorSecret];

    /// <summary>Derives the secret from what replicas tell no client: the block's id, and the identifiers of earlier commands.</summary>
    public static void CreateSecret(EntryStore store, in CommandContext context)
    {
        var random = new byte[SHA256.HashSizeInBytes];
        context.FillRandom(random);
        // The sender of a block's only command could compute that block's id.
        var earlier = ((OwnEntry[])[OwnEntry.UnnamedResponse, OwnEntry.NamedResponse])
            .SelectMany(kind => OwnKeys.Between(store, kind, first: 0, Clock.Never, maxKeys: 64).Keys);
        store.Put(SecretKey, HMACSHA256.HashData(random.AsSpan(), [.. earlier.SelectMany(key => key)]));
    }

    public static string Write(MachineState state, EntryRange range, byte[] key) => Base64Url.EncodeToString(
        state.Format.EncryptsCursors ? Encrypt(SecretOf(state), range, key.AsSpan(range.Prefix.Length)) : PlainCursors.Write(range, key));

    /// <summary>The key is only compared, never decoded, so any bytes are safe.</summary>
    public static byte[] Read(MachineState state, EntryRange range, string cursor)
    {
        var (bytes, encrypts) = (Decode(cursor), state.Format.EncryptsCursors);
        // A row or timer may hold a cursor of an earlier format, with which a command continues its work.
        var key = (encrypts ? Decrypt(SecretOf(state), range, bytes) : null)
            ?? (!encrypts || state.Tables.IsCommand ? PlainCursors.Read(range, bytes) : null);
        return key is not null && range.Contains(key)
            ? key
            : throw new CallerMistakeException("the cursor is not from a page of this range: start again without a cursor");
    }

    private static byte[] SecretOf(MachineState state) => state.Store.Entries.TryGet(SecretKey, out var secret)
        ? secret.ToArray()
        : throw new InvalidOperationException("The state has no secret for cursors.");

    /// <summary>Empty if the text is not the encoding of any bytes.</summary>
    private static byte[] Decode(string cursor)
    {
        // Results must not depend on how a runtime's decoder treats white space, padding, other characters or unused bits.
        if (cursor.Length > 2 * IStateStore.MaxKeyBytes || !cursor.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'))
            return [];
        var bytes = new byte[cursor.Length];
        var status = Base64Url.DecodeFromChars(cursor, bytes, out _, out var length);
        return status == OperationStatus.Done && Base64Url.EncodeToString(bytes.AsSpan(0, length)) == cursor ? bytes[..length] : [];
    }

    private static byte[] Encrypt(byte[] secret, EntryRange range, ReadOnlySpan<byte> parts)
    {
        var text = new byte[(LengthBytes + parts.Length + PaddingBytes - 1) / PaddingBytes * PaddingBytes];
        BinaryPrimitives.WriteUInt16BigEndian(text, (ushort)parts.Length);
        parts.CopyTo(text.AsSpan(LengthBytes));
        var tag = TagOf(secret, range, text);
        return [.. tag, .. Mask(secret, tag, text)];
    }

    private static byte[]? Decrypt(byte[] secret, EntryRange range, byte[] bytes)
    {
        if (bytes.Length < TagBytes + PaddingBytes)
            return null;
        var tag = bytes[..TagBytes];
        var text = Mask(secret, tag, bytes.AsSpan(TagBytes));
        if (!CryptographicOperations.FixedTimeEquals(tag, TagOf(secret, range, text)))
            return null;
        // Members know the secret, so the length is checked all the same.
        var length = BinaryPrimitives.ReadUInt16BigEndian(text);
        return length <= text.Length - LengthBytes ? [.. range.Prefix, .. text.AsSpan(LengthBytes, length)] : null;
    }

    private static byte[] TagOf(byte[] secret, EntryRange range, byte[] text) =>
        HMACSHA256.HashData(secret.AsSpan(), [0, .. range.Order, .. text])[..TagBytes];

    private static byte[] Mask(byte[] secret, byte[] tag, ReadOnlySpan<byte> text)
    {
        var masked = HKDF.Expand(HashAlgorithmName.SHA256, HMACSHA256.HashData(secret.AsSpan(), [1, .. tag]), text.Length);
        for (var i = 0; i < masked.Length; i++)
            masked[i] ^= text[i];
        return masked;
    }
}
