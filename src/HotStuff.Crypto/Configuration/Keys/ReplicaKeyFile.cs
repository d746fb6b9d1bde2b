using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A replica's JSON key file, created with mode 0600. It names its chain and replica to prevent mix-ups.</summary>
public static class ReplicaKeyFile
{
    internal const string IfRenewed =
        "a replica or observer that joined or got new keys later, and has no data, "
        + "needs the file of 'hotstuff epoch status --out' as --epoch or hotstuff.next-epoch-file";

    private const string IfOtherChain = "use the unchanged genesis file of this key's chain, or another key file";

    /// <summary>File format version.</summary>
    public const int FileVersion = 1;

    private const int MaxFileBytes = 16 * 1024;

    /// <summary>
    /// Writes a new key file. If the replica has never run, the file <c>replica-N.key.first-start</c> in the same folder says so for a day,
    /// or until the replica's first start deletes it.
    /// </summary>
    /// <exception cref="ConfigurationProblemException">The file exists or is unwritable.</exception>
    public static void Save(string path, ReplicaKeys keys)
    {
        ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(new JsonObject
        {
            ["version"] = FileVersion,
            ["chainId"] = keys.Chain.Hash.ToString(),
            ["replica"] = keys.Replica.Index,
            ["identitySecret"] = keys.Identity.Encode(),
            ["shareSecret"] = keys.Share.Encode(),
        }));
        keys.FirstStart.MoveBeside(path);
    }

    /// <summary>Loads the keys of a genesis validator.</summary>
    /// <exception cref="ConfigurationProblemException">
    /// The file is unreadable, malformed or not private (Unix), or has the wrong version, chain, replica or keys.
    /// </exception>
    public static ReplicaSigner Load(string path, Genesis genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        var (fields, keys) = ReadKeys(path, genesis.ChainId, genesis.Signatures, genesis.Validators.Length - 1, hsm: null);
        var index = keys.Replica.Index;
        return RequireKeys(fields, keys, genesis.Validators[index], $"validators[{index}]", $"the genesis file; {IfRenewed}");
    }

    /// <summary>Loads the keys of an epoch's validator or observer.</summary>
    /// <exception cref="ConfigurationProblemException">As for the genesis overload.</exception>
    internal static ReplicaSigner Load(string path, EpochConfiguration configuration) => Load(path, configuration, hsm: null);

    internal static ReplicaSigner Load(string path, EpochConfiguration configuration, IHsm? hsm)
    {
        var (fields, keys) = ReadKeys(path, configuration.ChainId, configuration.Signatures, EpochRules.MaxReplica, hsm);
        var epoch = $"epoch {configuration.Epoch.Number}";
        if (configuration.FindNode(keys.Replica) is { } validator)
            return RequireKeys(fields, keys, validator, $"{keys.Replica}", epoch);
        var members = string.Join(", ", configuration.Committee.Validators.Select(id => id.Index));
        throw fields.Problem("replica", $"{keys.Replica.Index}", $"{members}, the validators of {epoch}");
    }

    /// <summary>Loads keys of any epoch of the configuration's chain.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unusable or belongs to another chain.</exception>
    internal static ReplicaSigner LoadOfAnyEpoch(string path, EpochConfiguration configuration) => Read(path, configuration).CreateSigner();

    internal static ReplicaKeys Read(string path, EpochConfiguration configuration, IHsm? hsm = null) =>
        Read(path, configuration.ChainId, configuration.Signatures, hsm);

    internal static ReplicaKeys Read(string path, ChainId chain, string signatures, IHsm? hsm = null) =>
        ReadKeys(path, chain, signatures, EpochRules.MaxReplica, hsm).Keys;

    private static (JsonFields Fields, ReplicaKeys Keys) ReadKeys(
        string path, ChainId expected, string signatures, int maxReplica, IHsm? hsm)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var chain = fields.Text("chainId");
        if (!chain.Equals(expected.Hash.ToString(), StringComparison.OrdinalIgnoreCase))
            throw fields.Problem("chainId", GivenText.Shown(chain), $"{expected.Hash}, the chain of the genesis file; {IfOtherChain}");

        var replica = new ReplicaId(fields.Integer("replica", 0, maxReplica));
        var keys = new ReplicaKeys(
            expected,
            SignatureSuites.Get(signatures),
            replica,
            StoredKey.Read(fields, "identitySecret", hsm),
            StoredKey.Read(fields, "shareSecret", hsm))
        {
            FirstStart = FirstStart.Beside(path, replica),
        };
        fields.NoOthers();
        return (fields, keys);
    }

    private static ReplicaSigner RequireKeys(JsonFields fields, ReplicaKeys keys, Validator validator, string at, string where)
    {
        var signer = keys.CreateSigner();
        if (signer.HasKeysOf(validator))
            return signer;
        var wrong = signer.IdentityKey != validator.IdentityKey ? "identity" : "share";
        signer.Dispose();
        throw fields.Problem($"{wrong}Secret", "the secret of a different key", $"the secret of {at}.{wrong}Key of {where}");
    }
}
