using System.Text.Json.Nodes;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Configuration;

/// <summary>An Ed25519 key in a PKCS#11 token. Key files never name the library to load, because they can come from a drafter.</summary>
internal sealed class HsmKey(HsmToken token, byte[] id, byte[] publicKey) : StoredKey
{
    public const int GeneratedIdSize = 16;
    public const int MaxIdSize = 128;
    public const int PublicKeySize = 32;

    private readonly PublicKey _verifier =
        NSec.Cryptography.PublicKey.Import(SignatureAlgorithm.Ed25519, publicKey, KeyBlobFormat.RawPublicKey);

    public override string PublicKey { get; } = Convert.ToHexStringLower(publicKey);

    public override byte[] Secret =>
        throw new ConfigurationProblemException($"the key {PublicKey} cannot leave the PKCS#11 token '{token.Label}'");

    public static HsmKey Decode(JsonFields fields, IHsm hsm)
    {
        var label = fields.Text("token");
        if (!HsmToken.IsLabel(label))
            throw fields.Problem("token", $"\"{GivenText.Shown(label)}\"", HsmToken.AllowedLabel);
        var id = fields.Bytes("id");
        if (id.Length is 0 or > MaxIdSize)
            throw fields.Problem("id", $"{id.Length} bytes long", $"1 to {MaxIdSize} bytes");
        var key = new HsmKey(new HsmToken(hsm, label), id, fields.Bytes("publicKey", PublicKeySize));
        fields.NoOthers();
        return key;
    }

    public override JsonNode Encode() =>
        new JsonObject { ["token"] = token.Label, ["id"] = Convert.ToHexStringLower(id), ["publicKey"] = PublicKey };

    public override ISigningKey Open() => new Opened(this);

    public IShareSigner OpenAsShare() => new Opened(this);

    /// <summary>Requires that the token signs with this key, and deterministically, because nodes resend requests.</summary>
    /// <exception cref="HsmException">It does not.</exception>
    public void Check()
    {
        // No statement of the protocol starts like this.
        var text = "HotStuff key check"u8;
        var first = Sign(text);
        if (!first.AsSpan().SequenceEqual(Sign(text)))
            throw new HsmException(token.Label, "its signatures are randomized; allowed: deterministic Ed25519, as in RFC 8032");
    }

    /// <summary>Verifies before it returns, because a faulty Ed25519 signature can reveal the key.</summary>
    private byte[] Sign(ReadOnlySpan<byte> statement)
    {
        var signature = token.Hsm.Sign(token.Label, id, statement.ToArray());
        return SignatureAlgorithm.Ed25519.Verify(_verifier, statement, signature)
            ? signature
            : throw new HsmException(token.Label, $"its signature is invalid for the key {PublicKey}; check the key file and the device");
    }

    private sealed class Opened(HsmKey key) : ISigningKey, IShareSigner
    {
        public string PublicKey => key.PublicKey;

        public string ShareKey => key.PublicKey;

        public Signature Sign(ReadOnlySpan<byte> statement) => new(key.Sign(statement));

        public void Dispose()
        {
            // This process has no secret to wipe.
        }
    }
}
