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

    byte[] Sign(string token, byte[] id, byte[] statement);
}

/// <summary>A token, identified by its label because slot numbers change.</summary>
internal sealed record HsmToken(IHsm Hsm, string Label)
{
    public const string AllowedLabel = "a token's label, of 1 to 32 bytes";

    public static bool IsLabel(string text) => Encoding.UTF8.GetByteCount(text) is > 0 and <= 32 && !text.Any(char.IsControl);

    public HsmKey Generate()
    {
        var id = RandomNumberGenerator.GetBytes(HsmKey.IdSize);
        var key = new HsmKey(this, id, Hsm.Generate(Label, id));
        key.Check();
        return key;
    }
}

/// <summary>A token cannot be used. The one-line message says why, and never has the PIN.</summary>
internal sealed class HsmException(string token, string problem, Exception? cause = null)
    : HotStuffException($"PKCS#11 token '{token}': {problem}", cause);
