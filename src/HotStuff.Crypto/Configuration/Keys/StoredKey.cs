using System.Security.Cryptography;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Configuration;

/// <summary>A private key as a key file has it: the secret itself, or a reference to an <see cref="HsmKey"/>.</summary>
internal abstract class StoredKey
{
    /// <summary>The Ed25519 public key, in lower-case hex.</summary>
    public abstract string PublicKey { get; }

    /// <exception cref="ConfigurationProblemException">The key is in a token.</exception>
    public abstract byte[] Secret { get; }

    public static implicit operator StoredKey(byte[] secret) => new InFile(secret);

    /// <summary>Generates an Ed25519 key, in software if there is no token.</summary>
    public static StoredKey Generate(HsmToken? token) =>
        token is null ? new InFile(RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize)) : token.NewKey();

    /// <summary>Does not access the token. Without <paramref name="hsm"/>, keys in tokens are rejected.</summary>
    public static StoredKey Read(JsonFields file, string field, IHsm? hsm) => file.HasObject(field)
        ? HsmKey.Decode(file.Object(field), hsm ?? throw file.Problem(
            field,
            "a key in a PKCS#11 token",
            "a key in the file, because nodes and clients do not open tokens; a replica uses such keys through hotstuff signer"))
        : new InFile(file.Secret(field, Ed25519Keys.SecretSize));

    public abstract JsonNode Encode();

    public abstract ISigningKey Open();

    public bool IsSameAs(StoredKey other) => JsonNode.DeepEquals(Encode(), other.Encode());

    private sealed class InFile(byte[] secret) : StoredKey
    {
        public override string PublicKey => Ed25519Keys.PublicKeyOf(secret);

        public override byte[] Secret => secret;

        public override JsonNode Encode() => Convert.ToHexStringLower(secret);

        public override ISigningKey Open() => new SoftwareKey(Ed25519Keys.Import(secret));
    }
}

/// <summary>An Ed25519 key that is ready to sign. Thread-safe.</summary>
internal interface ISigningKey : IDisposable
{
    /// <summary>In lower-case hex.</summary>
    string PublicKey { get; }

    /// <exception cref="HsmException">The key is in a token that cannot be used.</exception>
    Signature Sign(ReadOnlySpan<byte> statement);
}

/// <summary>A key in this process's memory. Disposing wipes it.</summary>
internal sealed class SoftwareKey(Key key) : ISigningKey
{
    public string PublicKey => Ed25519Keys.PublicKeyOf(key);

    public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureAlgorithm.Ed25519.Sign(key, statement));

    public void Dispose() => key.Dispose();
}
