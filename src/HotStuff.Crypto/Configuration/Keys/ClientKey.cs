using System.Text.Json.Nodes;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>Long-term key of a grant holder or an authority. Sessions use <see cref="ClientSigner"/> instead. Thread-safe.</summary>
internal sealed class ClientKey : IDisposable
{
    private const int FileVersion = 1;
    private const int MaxFileBytes = 4096;

    private readonly ISigningKey _key;

    internal ClientKey(Key key)
        : this(new SoftwareKey(key))
    {
    }

    internal ClientKey(ISigningKey key)
    {
        _key = key;
        PublicKey = Convert.FromHexString(key.PublicKey);
    }

    /// <summary>The Ed25519 public key.</summary>
    public ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>Generates a key and writes an owner-only file.</summary>
    /// <exception cref="ConfigurationProblemException">The file exists or is unwritable.</exception>
    public static ClientKey Create(string path) => Save(path, StoredKey.Generate(token: null));

    internal static ClientKey Save(string path, StoredKey stored)
    {
        var key = new ClientKey(stored.Open());
        ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(new JsonObject
        {
            ["version"] = FileVersion,
            ["publicKey"] = key.ToString(),
            ["secret"] = stored.Encode(),
        }));
        return key;
    }

    /// <summary>Reads a key file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or, on Unix, not private.</exception>
    public static ClientKey Load(string path) => Load(path, hsm: null);

    /// <exception cref="HsmException">The key is in a token that cannot be used.</exception>
    internal static ClientKey Load(string path, IHsm? hsm)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var stated = fields.Text("publicKey");
        var stored = StoredKey.Read(fields, "secret", hsm);
        fields.NoOthers();
        if (!stated.Equals(stored.PublicKey, StringComparison.OrdinalIgnoreCase))
            throw fields.Problem("publicKey", $"\"{GivenText.Shown(stated)}\"", "the public key that belongs to the secret");
        (stored as HsmKey)?.Check();
        return new ClientKey(stored.Open());
    }

    /// <summary>Signs with the key.</summary>
    public Signature Sign(ReadOnlySpan<byte> statement) => _key.Sign(statement);

    /// <summary>Wipes the key.</summary>
    public void Dispose() => _key.Dispose();

    /// <summary>The public key in hexadecimal digits.</summary>
    public override string ToString() => Convert.ToHexStringLower(PublicKey.Span);
}
