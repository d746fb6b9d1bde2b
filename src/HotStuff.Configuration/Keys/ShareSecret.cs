using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>A dealt 32-byte private share key, for a replica that keeps its identity key.</summary>
internal sealed record ShareSecret(ChainId Chain, ReplicaId Replica, byte[] Secret)
{
    private const int FileVersion = 1;
    private const int MaxFileBytes = 16 * 1024;

    public void Save(string path) => ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(new JsonObject
    {
        ["version"] = FileVersion,
        ["chainId"] = Chain.Hash.ToString(),
        ["replica"] = Replica.Index,
        ["shareSecret"] = Convert.ToHexStringLower(Secret),
    }));

    public static ShareSecret Load(string path, ChainId chain, ReplicaId replica)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var given = fields.Text("chainId");
        if (!given.Equals(chain.Hash.ToString(), StringComparison.OrdinalIgnoreCase))
            throw fields.Problem("chainId", GivenText.Shown(given), $"{chain.Hash}");
        fields.Integer("replica", replica.Index, replica.Index);
        var secret = fields.Secret("shareSecret", Ed25519Keys.SecretSize);
        fields.NoOthers();
        return new ShareSecret(chain, replica, secret);
    }

    /// <summary>Omits the secret.</summary>
    public override string ToString() => $"share key of {Replica} on {Chain}";
}
