using System.ComponentModel;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>Long-term key of a grant holder or an authority. Sessions use <see cref="ClientSigner"/> instead. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClientKey : IDisposable
{
    private const int FileVersion = 1;
    private const int MaxFileBytes = 4096;

    private readonly Key _key;

    internal ClientKey(Key key)
    {
        _key = key;
        PublicKey = key.Export(KeyBlobFormat.RawPublicKey);
    }

    /// <summary>The Ed25519 public key.</summary>
    public ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>Generates a key and writes an owner-only file.</summary>
    /// <exception cref="ConfigurationProblemException">The file exists or is unwritable.</exception>
    public static ClientKey Create(string path)
    {
        var secret = System.Security.Cryptography.RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize);
        var key = new ClientKey(Ed25519Keys.Import(secret));
        ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(new JsonObject
        {
            ["version"] = FileVersion,
            ["publicKey"] = key.ToString(),
            ["secret"] = Convert.ToHexStringLower(secret),
        }));
        return key;
    }

    /// <summary>Reads a key file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or, on Unix, not private.</exception>
    public static ClientKey Load(string path)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var stated = fields.Text("publicKey");
        var key = new ClientKey(Ed25519Keys.Import(fields.Secret("secret", Ed25519Keys.SecretSize)));
        fields.NoOthers();
        if (stated.Equals(key.ToString(), StringComparison.OrdinalIgnoreCase))
            return key;
        key.Dispose();
        throw fields.Problem("publicKey", $"\"{GivenText.Shown(stated)}\"", "the public key that belongs to the secret");
    }

    /// <summary>Signs with the key.</summary>
    public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureAlgorithm.Ed25519.Sign(_key, statement));

    /// <summary>Wipes the key.</summary>
    public void Dispose() => _key.Dispose();

    /// <summary>The public key in hexadecimal digits.</summary>
    public override string ToString() => Convert.ToHexStringLower(PublicKey.Span);
}
