using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Configuration;

/// <summary>
/// A hardware security module, whose tokens hold Ed25519 keys. Thread-safe. Failures are <see cref="HsmException"/>s, and any call may be
/// repeated without locking a token.
/// </summary>
internal interface IHsm
{
    /// <summary>Generates a key that cannot leave the token, and returns its public key.</summary>
    byte[] Generate(string token, byte[] id);

    /// <summary>Finds a key that the vendor's tool generated, by the key's label.</summary>
    (byte[] Id, byte[] PublicKey) Adopt(string token, string label);

    byte[] Sign(string token, byte[] id, byte[] statement);
}

/// <summary>A token, identified by its label because slot numbers change.</summary>
internal sealed record HsmToken(IHsm Hsm, string Label)
{
    public const string AllowedLabel = "a token's label, of 1 to 32 bytes";

    /// <summary>The labels of existing keys: an authority's, or one replica's identity and share keys. Empty to generate keys.</summary>
    public IReadOnlyList<string> Adopted { get; init; } = [];

    public static bool IsLabel(string text) => Encoding.UTF8.GetByteCount(text) is > 0 and <= 32 && !text.Any(char.IsControl);

    /// <summary>Generates or adopts an authority's key, or a replica's identity key.</summary>
    public HsmKey NewKey() => KeyAt(0);

    public HsmKey NewShareKey() => KeyAt(1);

    private HsmKey KeyAt(int position)
    {
        var (id, publicKey) = Adopted.Count > 0 ? Hsm.Adopt(Label, Adopted[position]) : Generate();
        var key = new HsmKey(this, id, publicKey);
        key.Check();
        return key;
    }

    private (byte[] Id, byte[] PublicKey) Generate()
    {
        var id = RandomNumberGenerator.GetBytes(HsmKey.GeneratedIdSize);
        return (id, Hsm.Generate(Label, id));
    }
}

/// <summary>A token cannot be used. The one-line message says why, and never has the PIN.</summary>
internal sealed class HsmException(string token, string problem, Exception? cause = null)
    : HotStuffException($"PKCS#11 token '{token}': {problem}", cause);
