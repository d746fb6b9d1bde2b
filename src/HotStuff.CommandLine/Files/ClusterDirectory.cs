using System.Collections;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The file layout of a local cluster, or of an operator's folder.</summary>
internal sealed class ClusterDirectory(string root)
{
    public string Root { get; } = Path.GetFullPath(root);

    public string GenesisFile => Path.Combine(Root, "genesis.json");

    public bool HasCluster => File.Exists(GenesisFile);

    /// <summary>Settings that all nodes of the cluster share.</summary>
    public string ConfigFile => Path.Combine(Root, "node.conf");

    /// <summary>Null if the file is missing, as after <c>keygen</c>.</summary>
    public string? SharedSettings => File.Exists(ConfigFile) ? ConfigFile : null;

    /// <summary>Holds the HOST:PORT that <c>pbm</c> calls by default. A genesis file does not say which node is the operator's.</summary>
    public string NodeAddressFile => Path.Combine(Root, "node.address");

    /// <summary>The path of a file in this directory; null if it is missing.</summary>
    public string? Find(string name) => Path.Combine(Root, name) is var path && File.Exists(path) ? path : null;

    /// <summary>The file with the command token of the node on this host; null if there is none.</summary>
    public string? FindToken(string host) => Find(Path.Combine("tokens", $"{host}.token"));

    public string KeyFile(ReplicaId id) => Path.Combine(Root, $"replica-{id.Index}.key");

    public string DataDirectory(ReplicaId id) => Path.Combine(Root, "data", $"replica-{id.Index}");

    public string LogFile(ReplicaId id) => Path.Combine(Root, "log", $"replica-{id.Index}.log");

    /// <summary>The file of the latest epoch, which exists once replicas have been replaced.</summary>
    public string EpochFile(ReplicaId id) => Path.Combine(Root, $"replica-{id.Index}.epoch.json");

    public string PidFile(ReplicaId id) => Path.Combine(Root, $"replica-{id.Index}.pid");

    public Genesis LoadGenesis() => HasCluster
        ? Genesis.Load(GenesisFile)
        : throw ProblemException.Usage(
            $"--dir is '{Root}', which has no cluster (no genesis.json); for an existing chain, run the command in the folder of its "
            + $"genesis.json; for a new local cluster, run: {Shell.Line("hotstuff", "up", "--dir", Root)}");

    public NodeSettings NodeSettings(ReplicaId id, IDictionary? environment = null) => Cluster.NodeSettings.From(NodeConfiguration.Load(
        SharedSettings,
        environment ?? Environment.GetEnvironmentVariables(),
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["hotstuff.genesis-file"] = GenesisFile,
            ["hotstuff.key-file"] = KeyFile(id),
            ["hotstuff.data-directory"] = DataDirectory(id),
        }));

    public IReadOnlyList<string> SignerArguments(ReplicaId id) =>
    [
        "signer",
        "--genesis", GenesisFile,
        "--key", KeyFile(id),
        "--record", Path.Combine(Root, "signer", $"replica-{id.Index}"),
        "--listen", SignerAddress(id),
    ];

    public IReadOnlyList<string> NodeArguments(ReplicaId id, bool hasSigner = false) =>
    [
        "node",
        .. SharedSettings is { } settings ? (string[])["--config", settings] : [],
        "--genesis", GenesisFile,
        .. hasSigner ? (string[])["--signer", SignerAddress(id)] : ["--key", KeyFile(id)],
        "--data", DataDirectory(id),
        "--log-file", LogFile(id),
        .. File.Exists(EpochFile(id)) ? (string[])["--epoch", EpochFile(id)] : [],
    ];

    private string SignerAddress(ReplicaId id) => $"unix:{Path.Combine(Root, $"signer-{id.Index}.sock")}";
}
