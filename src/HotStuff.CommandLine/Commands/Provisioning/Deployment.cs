using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary>The files of one operator: a folder for each of its machines, and one for itself.</summary>
/// <remarks>Each deployment has its own certificate authority and tokens, so it gives no access to the machines of another.</remarks>
/// <param name="Genesis">The chain.</param>
/// <param name="Machines">The operator's machines, with their replicas' keys.</param>
/// <param name="Days">How long certificates and grants are valid.</param>
/// <param name="IsKubernetes">Whether the machines are pods instead of systemd services.</param>
internal sealed record Deployment(
    Genesis Genesis, IReadOnlyList<(ReplicaMachine Machine, ReplicaKeys Keys)> Machines, int Days, bool IsKubernetes)
{
    public const string Operator = "operator";
    public const string FirstClient = "client";

    // Request identifiers belong to a grant's name. With one name, a retry is recognized whichever of the operator's programs gets it.
    private const string ProgramClient = "service";

    /// <summary>
    /// Whether the folder is started or installed where it is written, which consumes a <see cref="FirstStart"/>. A Secret, or a folder
    /// that is copied to its machine, would keep the mark for the day on which the disks are lost.
    /// </summary>
    private bool IsUsedInPlace => !IsKubernetes
        && Machines[0].Machine is var machine && (machine.IsIndependent || HostNames.IsLoopback(machine.Validator.Address.Host));

    /// <summary>Writes into a directory that has the folder <see cref="Operator"/>. Without an authority, no client gets a grant.</summary>
    public void Write(string directory, ClientKey? authority)
    {
        var desk = Path.Combine(directory, Operator);
        if (authority is not null)
            Grant(authority, FirstClient, desk);

        using var issuer = CertificateIssuer.Create($"{Genesis.Chain} {Genesis.ChainId}");
        issuer.Save(Path.Combine(desk, "ca.key"));
        TextFiles.Create(Path.Combine(desk, "ca.pem"), issuer.Certificate);
        issuer.ForOperator(Operator, Days).Save(Path.Combine(desk, Operator));
        var first = Machines[0].Machine.Validator.Address;
        TextFiles.Create(new ClusterDirectory(desk).NodeAddressFile, $"{first.At(first.Ports.Command)}\n");
        var httpToken = TokenFile.NewToken();
        TextFiles.CreateSecret(Path.Combine(desk, "http.token"), httpToken);

        foreach (var (machine, keys) in Machines)
        {
            machine.Write(directory, keys.WithoutFirstStart(), issuer, Days, httpToken);
            var node = Path.Combine(directory, machine.Name, ReplicaMachine.Node);
            if (machine.Program is not null)
            {
                machine.WriteProgramSettings(node, hasGrant: authority is not null);
                // The program cannot create it in a pod, whose folder is read-only.
                TokenFile.Generate(Path.Combine(node, "api.token"));
            }

            if (machine.Program is not null && authority is not null)
                Grant(authority, ProgramClient, node);
            if (!IsKubernetes)
                new SystemdFiles(machine).Write(Path.Combine(directory, machine.Name));
        }

        if (IsKubernetes)
            new KubernetesFiles(Genesis, [.. Machines.Select(one => one.Machine)]).Write(directory);
        // Last, so that a failure leaves the marks for the next attempt.
        foreach (var (machine, keys) in Machines)
        {
            if (IsUsedInPlace)
                keys.FirstStart.MoveBeside(GenesisFileOf(directory, machine));
            else
                keys.FirstStart.Take();
        }
    }

    /// <summary>Tells the operator when its files expire, and how to start the first machine.</summary>
    public void Report(string directory, bool hasGrants)
    {
        var machine = Machines[0].Machine;
        var clients = $"{directory}/{Operator}/{FirstClient}.key{(machine.Program is null ? "" : " and of your program")}";
        var end = TimeProvider.System.GetUtcNow().AddDays(Days);
        Console.Out.WriteLine($"until {end:yyyy-MM-dd}: certificates{(hasGrants ? $", and the rights of {clients}" : "")}");
        var quoted = Shell.Word(directory);
        // Without --server-side, kubectl copies each Secret into an annotation, which a genesis file with 35 epochs overflows.
        var next = IsKubernetes ? [$"kubectl apply --server-side -k {quoted}"] : StartOf(machine, $"{quoted}/{machine.Name}");
        var where = IsKubernetes ? "" : !machine.IsIndependent ? ", for each machine" : $", on {machine.Validator.Address.Host}";
        if (machine.ResponseGibibytes > 0)
            Console.Out.WriteLine($"disk: a typed service needs {machine.ResponseGibibytes} GiB if all members fill their response quota");
        if (machine.BackupResponseGibibytes > 0)
            Console.Out.WriteLine($"disk: its backups then need up to {machine.BackupResponseGibibytes} GiB more");
        if (machine.ResponseGibibytes > 0)
            Console.Out.WriteLine("disk: a chain with a smaller --response-quota needs less; see docs/operate/request-identifiers.md");
        if (machine.ArchiveVolume is null)
            Console.Out.WriteLine("no --archive: old blocks are deleted, and cannot be audited");
        if (machine.BackupVolume is null)
            Console.Out.WriteLine("no --backups: take backups yourself");
        if (!Genesis.Moves.IsEmpty)
            Console.Out.WriteLine("if the chain was lost, restore it first: docs/deploy/production.md, \"Restore on new machines\"");
        Console.Out.WriteLine($"next{where}:\n  {string.Join("\n  ", next)}");
        var mark = FirstStart.PathBeside(GenesisFileOf(directory, machine), machine.Validator.Replica);
        if (IsUsedInPlace && (machine.Epoch is not null || File.Exists(mark)))
            return;
        Console.Out.WriteLine($"then, only if the chain is new, on {Genesis.Committee.OneHonest} of its replicas:");
        Console.Out.WriteLine(IsKubernetes
            ? "  the last step of \"Use Kubernetes\" in docs/deploy/production.md, which founds it with 'hotstuff pbm hotstuff found'"
            : $"  hotstuff pbm --dir {quoted}/{Operator} --replica {machine.Validator.Replica.Index} hotstuff found");
    }

    private static string GenesisFileOf(string directory, ReplicaMachine machine) =>
        Path.Combine(directory, machine.Name, ReplicaMachine.Node, "genesis.json");

    /// <summary>Shell commands that start a replica: as services, or in a local terminal.</summary>
    private static string[] StartOf(ReplicaMachine machine, string folder)
    {
        var host = machine.Validator.Address.Host;
        if (!HostNames.IsLoopback(host))
        {
            return machine.IsIndependent ? [$"sudo sh {folder}/install"] :
            [
                $"ssh root@{host} mkdir -p {SystemdFiles.Home}",
                $"scp -r {folder}/* root@{HostNames.InAddress(host)}:{SystemdFiles.Home}",
                $"ssh root@{host} sh {SystemdFiles.Home}/install",
            ];
        }

        var node = $"(cd {folder}/{ReplicaMachine.Node} && {machine.Program ?? $"hotstuff node --config {ReplicaMachine.Settings}"})";
        return machine.HasSigner
            ? [$"(cd {folder}/{ReplicaMachine.Signer} && hotstuff signer @{ReplicaMachine.SignerOptions}) &", node]
            : [node];
    }

    private void Grant(ClientKey authority, string name, string folder)
    {
        using var client = ClientKey.Create(Path.Combine(folder, $"{FirstClient}.key"));
        GrantFile.Save(Path.Combine(folder, $"{FirstClient}.grant"), ClientGrant.Create(
            Genesis.ChainId,
            authority.PublicKey.Span,
            client.PublicKey.Span,
            name,
            ClientRights.Read | ClientRights.Write,
            scope: "",
            TimeProvider.System.GetUtcNow().AddDays(Days),
            statement => authority.Sign(statement)));
    }
}
