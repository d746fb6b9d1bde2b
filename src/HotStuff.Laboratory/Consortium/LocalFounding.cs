using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Laboratory;

/// <summary>Takes the steps of <c>member create</c>, <c>assemble</c>, <c>check</c> and <c>provision</c> for all owners.</summary>
/// <param name="program">The program that each owner runs.</param>
/// <param name="spec">The chain's terms and the nodes' settings.</param>
internal sealed class LocalFounding(ServiceProgram program, ClusterSpec spec)
{
    /// <summary>Keeps the default consensus ports below the web ports.</summary>
    public const int MaxOwners = 40;

    /// <summary>The setting that turns off TLS on a node's HTTP port, which is only on loopback.</summary>
    public const string PlainHttp = """hotstuff.http { certificate-file = "", certificate-key-file = "" }""";

    private const string Chain = "local";
    private const int DefaultWebPort = 5100;

    public bool IsPlainHttp { get; init; }

    /// <summary>Creates a folder for each owner, and the genesis file.</summary>
    public async Task FoundAsync(ClusterDirectory directory, IEnumerable<string> owners, CancellationToken cancellationToken)
    {
        string[] names = [.. owners.Order(StringComparer.Ordinal)];
        foreach (var (i, name) in names.Index())
        {
            if (Path.Exists(Path.Combine(directory.Root, name)))
                throw ProblemException.Usage($"{Path.Combine(directory.Root, name)} exists and was not changed; choose another --dir");
            PortProbe.RequireFree(spec.Ports.Of(i) with { Ops = WebPort(i) }, name, firstUse: "web API");
        }

        var machine = await program.DescribeAsync(spec.Ports, cancellationToken);
        using var scratch = ScratchDirectory.In(directory.Root);
        OwnerFolder[] folders = [.. names.Select(name => new OwnerFolder(PrivateFiles.CreateDirectory(scratch.PathOf(name))))];
        MemberKey[] keys = [.. folders.Select(CreateMember)];
        var genesisFile = scratch.PathOf("genesis.json");
        ConfigurationFile.Replace(genesisFile, Assemble(directory.GenesisFile, [.. keys.Select(key => key.Member)], machine).ToBytes());
        var genesis = Genesis.Load(genesisFile);
        foreach (var (folder, key, seat) in folders.Zip(keys, genesis.Validators))
        {
            Provision(folder, key, genesis, seat);
            AddSettings(folder, WebPort(seat.Replica.Index));
        }

        foreach (var folder in folders)
            Directory.Move(folder.Root, Path.Combine(directory.Root, folder.Name));
        LocalConsortium.SaveProgram(directory, program);
        // Last, so that it marks a complete directory.
        File.Move(genesisFile, directory.GenesisFile);
    }

    // Owners have no management cluster, so its ports are free.
    private int WebPort(int replica) => (spec.BasePort ?? DefaultWebPort) + replica;

    private MemberKey CreateMember(OwnerFolder folder, int replica)
    {
        using var authority = ClientKey.Create(folder.PathOf(MemberCreateCommand.AuthorityFile));
        var key = MemberKey.Create(folder.Name, spec.Signatures, spec.Ports.Local(replica), authority, token: null);
        key.Save(folder.PathOf(MemberKey.FileName));
        ConfigurationFile.Replace(folder.PathOf($"{folder.Name}.member.json"), GenesisFile.ToBytes(key.Member.Encode()));
        return key;
    }

    private ChainOffer Assemble(string source, Member[] members, MachineDescription machine)
    {
        var limits = spec.Limits with
        {
            Authorities = new ClientAuthorities(members.Select(member => member.Authority!)),
            StateMachine = machine.Name,
        };
        return ChainOffer.Assemble(source, members, Chain, spec.Protocol, spec.Leaders, limits.WithDefaultQuotas(), machine.LatestVersion);
    }

    private void Provision(OwnerFolder folder, MemberKey key, Genesis genesis, Validator seat)
    {
        var keyFile = new ClusterDirectory(folder.Root).KeyFile(seat.Replica);
        key.SaveReplicaKey(keyFile, genesis.Terms, seat);
        var keys = ReplicaKeyFile.Read(keyFile, genesis.ChainId, genesis.Signatures, Pkcs11Hsm.Shared);
        var machine = new ReplicaMachine(genesis, seat, hasSigner: false, namesAreIPv6: false)
        {
            IsIndependent = true,
            Limits = genesis.Limits,
            Program = program.FullPath,
        };
        // Commands that sign look for the owner's own copy beside its keys.
        genesis.Save(new ClusterDirectory(folder.Root).GenesisFile);
        genesis.Save(new ClusterDirectory(PrivateFiles.CreateDirectory(folder.PathOf(Deployment.Operator))).GenesisFile);
        using var authority = ClientKey.Load(folder.PathOf(MemberCreateCommand.AuthorityFile));
        new Deployment(genesis, [(machine, keys)], Days: 365, IsKubernetes: false).Write(folder.Root, authority);
        // The rest of the machine's folder is for systemd.
        Directory.Move(Path.Combine(folder.Root, machine.Name, ReplicaMachine.Node), folder.Node);
        Directory.Delete(folder.PathOf(machine.Name), recursive: true);
    }

    private void AddSettings(OwnerFolder folder, int webPort)
    {
        var http = IsPlainHttp ? $"{PlainHttp}\n\n" : "";
        File.AppendAllText(Path.Combine(folder.Node, ReplicaMachine.Settings), $"\n{http}{spec.NodeConfiguration()}");
        var file = Path.Combine(folder.Node, AppSettings.FileName);
        var settings = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
        settings["Urls"] = $"http://127.0.0.1:{webPort}";
        ConfigurationFile.Replace(file, GenesisFile.ToBytes(settings));
    }
}
