using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Kubernetes manifests. <c>kubectl apply -k</c> turns the machines' files into Secrets.</summary>
/// <remarks>Each replica has its own StatefulSet, because the pods of a shared one would all hold every replica's keys.</remarks>
internal sealed class KubernetesFiles(Genesis genesis, IReadOnlyList<ReplicaMachine> machines)
{
    public const int MaxLabel = 63;

    /// <summary>A StatefulSet labels its pods with its name, a hyphen and a revision hash of up to 10 characters.</summary>
    public const int MaxName = MaxLabel - 11;

    /// <summary>The variables of each container that has the node's volume. The folder of the genesis file is read-only.</summary>
    public const string NodeEnvironment =
        $"""
                env:
                - name: {EpochMemory.Variable}
                  value: /data/epochs
        """;

    // Kubernetes' limit for the files of one Secret.
    private const int MaxSecretBytes = 1024 * 1024;

    private const string Manifest = "kubernetes.yaml";
    private const string RestorePatch = "restore.yaml";

    /// <summary>The program's version, without the commit: a tag cannot contain a plus sign.</summary>
    private static string ImageTag => ProgramVersion.Text.Split('+')[0];

    /// <summary>Whether the host is a Service name: NAME or NAME.NAMESPACE.svc.</summary>
    public static bool CanBeService(string host)
    {
        var labels = host.Split('.');
        return labels is [_] or [_, _, "svc", ..]
            && labels[0] is [>= 'a' and <= 'z', ..] and { Length: <= MaxName }
            && labels.Take(2).All(label => label is { Length: > 0 and <= MaxLabel } and not ['-', ..] and not [.., '-']
                && label.All(character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-'));
    }

    public static string ServiceOf(string host) => host.Split('.')[0];

    /// <summary>The host's namespace; null if the host uses the namespace of kubectl's context.</summary>
    public static string? NamespaceOf(string host) => host.Split('.').ElementAtOrDefault(1);

    public void Write(string folder)
    {
        // A budget cannot count the replicas of other owners.
        string[] budget = machines[0].IsIndependent ? [] : [Budget()];
        var exposed = machines.Where(machine => !CanBeService(machine.Validator.Address.Host)).Select(LoadBalancer);
        List<string> objects = [.. budget, .. machines.Select(Replica), .. exposed];
        foreach (var machine in machines)
        {
            if (Array.Find([machine.ArchiveVolume, machine.BackupVolume], path => path is "/data" or "/tmp" or "/etc/hotstuff") is { } used)
                throw ProblemException.Usage($"the pods have another volume at {used}; choose another directory");
            var jobs = new KubernetesJobs(machine, ServiceOf(machine));
            var own = Path.Combine(folder, machine.Name);
            TextFiles.Create(Path.Combine(own, RestorePatch), jobs.RestorePatch());
            TextFiles.Create(Path.Combine(own, ReplicaMachine.Node, KubernetesJobs.RestoreScript), jobs.RestoreScriptText());
            if (new DirectoryInfo(Path.Combine(own, ReplicaMachine.Node)).EnumerateFiles().Sum(file => file.Length) > MaxSecretBytes)
            {
                throw ProblemException.Usage(
                    "the genesis file has too many epochs for a Kubernetes Secret, which holds 1 MiB; "
                    + "use an older genesis file, and the current epoch's file as --epoch");
            }

            if (machine.BackupVolume is not null)
                objects.AddRange(jobs.BackupClaim(), jobs.BackupCronJob());
            if (machine.PrivateValuesBackup is not null)
                objects.Add(jobs.PrivateValuesClaim());
        }

        TextFiles.Create(Path.Combine(folder, Manifest), string.Join("---\n", objects));
        TextFiles.Create(Path.Combine(folder, "kustomization.yaml"), Kustomization(folder));
    }

    private static string ServiceOf(ReplicaMachine machine) =>
        CanBeService(machine.Validator.Address.Host) ? ServiceOf(machine.Validator.Address.Host) : $"hotstuff-{machine.Validator.Replica}";

    /// <summary>Exposes a replica whose host is no Service name. The ports for HTTP and operator commands stay inside.</summary>
    private static string LoadBalancer(ReplicaMachine machine) =>
        $"""
        # Point {machine.Validator.Address.Host} at the external address of this Service.
        apiVersion: v1
        kind: Service
        metadata:
          name: {ServiceOf(machine)}-public
        spec:
          type: LoadBalancer
          # Keeps the callers' addresses, because each address gets its own share of the replica's capacity.
          externalTrafficPolicy: Local
          # A replica is ready only after the others have reached it.
          publishNotReadyAddresses: true
          selector:
            hotstuff/replica: {ServiceOf(machine)}
          ports:
          - name: consensus
            port: {machine.Validator.Address.Ports.Consensus}
          - name: clients
            port: {machine.Validator.Address.Ports.Client}{PrivateValuesPort(machine)}

        """;

    private static string PrivateValuesPort(ReplicaMachine machine) =>
        machine.PrivateValuesPort is { } port ? $"\n  - name: private-values\n    port: {port}" : "";

    private static string Start(ReplicaMachine machine) => machine.Program is { } program
        ? $"""
                  image: program
                  command: [{program}]
          {NodeEnvironment}
                  - name: HOTSTUFF__DATA_DIRECTORY
                    value: /data/replica
                  # The program's own web server. Microsoft's images default to 8080, which is also the replica's default.
                  - name: ASPNETCORE_HTTP_PORTS
                    value: "{machine.WebPort}"
          """
        : $"""
                  image: hotstuff
                  args: [node, --config, {ReplicaMachine.Settings}, --data, /data/replica]
          {NodeEnvironment}
          """;

    private string Kustomization(string folder)
    {
        var secrets =
            from machine in machines
            from role in machine.Roles
            let files = Directory.GetFiles(Path.Combine(folder, machine.Name, role)).Order(StringComparer.Ordinal)
            select $"""
                - name: {ServiceOf(machine)}-{role}
                  files:
                {string.Join('\n', files.Select(file => $"  - {machine.Name}/{role}/{Path.GetFileName(file)}"))}

                """;
        var hosts = machines.Select(machine => machine.Validator.Address.Host);
        var name = hosts.Where(CanBeService).Select(NamespaceOf).OfType<string>().FirstOrDefault();
        var program = machines[0].Program is null
            ? ""
            : "\n# The image of your program.\n- name: program\n  newName: program\n  newTag: \"1\"";
        var place = name is not null ? $"namespace: \"{name}\"\n" : "";
        return $"""
            {place}resources:
            - {Manifest}
            # To restore before the first start, remove the # from the next line.
            #patches: [{string.Join(", ", machines.Select(machine => $"{{path: {machine.Name}/{RestorePatch}}}"))}]
            # The image of docker/Dockerfile, under the name by which the cluster finds it. Give each build a tag of its own: if a tag
            # moves, a pod that is rescheduled upgrades its replica unasked.
            images:
            - name: hotstuff
              newName: hotstuff
              newTag: "{ImageTag}"{program}
            # Renewed certificates reach a pod under the old name.
            generatorOptions:
              disableNameSuffixHash: true
            secretGenerator:
            {string.Concat(secrets)}
            """;
    }

    private string Budget() =>
        $"""
        # Maintenance must leave n-f replicas running. Change the number when you add or remove replicas.
        # maxUnavailable would not count a replica whose StatefulSet is scaled to 0.
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: "{ServiceOf(machines[0])}"
        spec:
          minAvailable: {machines.Count - genesis.Committee.MaxFaulty}
          selector:
            matchLabels:
              hotstuff/chain: "{genesis.ChainId}"

        """;

    private string Replica(ReplicaMachine machine)
    {
        var (name, ports) = (ServiceOf(machine), machine.Validator.Address.Ports);
        var management = machine.IsIndependent ? "" : $"\n  - name: management\n    port: {ports.Ops}";
        return $"""
            # Replicas and clients find {machine.Validator.Replica} by this name, also before it is ready.
            apiVersion: v1
            kind: Service
            metadata:
              name: "{name}"
            spec:
              clusterIP: None
              publishNotReadyAddresses: true
              selector:
                hotstuff/replica: "{name}"
              ports:{management}
              - name: consensus
                port: {ports.Consensus}
              - name: clients
                port: {ports.Client}
              - name: https
                port: {ports.Http}
              - name: commands
                port: {ports.Command}{PrivateValuesPort(machine)}
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata:
              name: "{name}"
            spec:
              serviceName: "{name}"
              selector:
                matchLabels:
                  hotstuff/replica: "{name}"
              # Otherwise a new image would restart all replicas at once. Delete one pod after the other, when the one before is ready.
              updateStrategy:
                type: OnDelete
              template:
                metadata:
                  labels:
                    hotstuff/chain: "{genesis.ChainId}"
                    hotstuff/replica: "{name}"
                spec:
                  automountServiceAccountToken: false
                  enableServiceLinks: false
                  terminationGracePeriodSeconds: 60
                  securityContext:
                    runAsNonRoot: true
                    runAsUser: 1654
                    fsGroup: 1654
                    seccompProfile:
                      type: RuntimeDefault
                  affinity:
                    # Replicas on one machine fail together.
                    podAntiAffinity:
                      requiredDuringSchedulingIgnoredDuringExecution:
                      - topologyKey: kubernetes.io/hostname
                        labelSelector:
                          matchLabels:
                            hotstuff/chain: "{genesis.ChainId}"
                  containers:
                  - name: node
            {Start(machine)}
                    imagePullPolicy: IfNotPresent
                    workingDir: /etc/hotstuff
                    resources:
                      requests:
                        cpu: 500m
                        memory: 1Gi
                    startupProbe:
                      httpGet:
                        scheme: HTTPS
                        path: /healthz
                        port: {ports.Http}
                      failureThreshold: 60
                    livenessProbe:
                      httpGet:
                        scheme: HTTPS
                        path: /healthz
                        port: {ports.Http}
                      timeoutSeconds: 5
                    readinessProbe:
                      httpGet:
                        scheme: HTTPS
                        path: /readyz
                        port: {ports.Http}
                      timeoutSeconds: 5
            {Confinement(ReplicaMachine.Node)}{ArchiveMount(machine)}{PrivateValuesMount(machine)}{(machine.HasSigner ? SocketMount : "")}
            {(machine.HasSigner ? Signer() : "")}      volumes:
                  - name: tmp
                    emptyDir:
                      medium: Memory
            {string.Join('\n', machine.Roles.Select(role => Secret(name, role)))}{PrivateValuesVolume(machine)}
              volumeClaimTemplates:
            {Claim("data", $"{20 + machine.ResponseGibibytes}Gi")}{(machine.ArchiveVolume is null ? "" : Claim("archive", "100Gi"))}
            """;
    }

    /// <summary>Continues the mounts of <see cref="Confinement"/>.</summary>
    public static string ArchiveMount(ReplicaMachine machine) =>
        machine.ArchiveVolume is { } volume ? $"\n        - name: archive\n          mountPath: {volume}" : "";

    /// <inheritdoc cref="ArchiveMount"/>
    private static string PrivateValuesMount(ReplicaMachine machine) =>
        machine.PrivateValuesBackup is { } path ? $"\n        - name: private-backup\n          mountPath: {path}" : "";

    private static string PrivateValuesVolume(ReplicaMachine machine) => machine.PrivateValuesBackup is null
        ? ""
        : $"\n      - name: private-backup\n        persistentVolumeClaim:\n          claimName: private-backup-{ServiceOf(machine)}";

    /// <inheritdoc cref="ArchiveMount"/>
    private static string SocketMount =>
        $"\n        - name: tmp\n          mountPath: /etc/{ReplicaMachine.SocketFolder}\n          subPath: {ReplicaMachine.SocketFolder}";

    private static string Claim(string name, string size) =>
        $"""
          - metadata:
              name: {name}
            spec:
              accessModes: [ReadWriteOnce]
              resources:
                requests:
                  storage: {size}

        """;

    private static string Signer() =>
        $"""
              - name: signer
                image: hotstuff
                imagePullPolicy: IfNotPresent
                args: [signer, "@{ReplicaMachine.SignerOptions}", --record, /data/record]
                workingDir: /etc/hotstuff
        {Confinement(ReplicaMachine.Signer)}{SocketMount}

        """;

    /// <summary>A container's privileges and mounts. A shared /tmp would let the node debug the signer and read its keys.</summary>
    public static string Confinement(string role) =>
        $"""
                securityContext:
                  allowPrivilegeEscalation: false
                  readOnlyRootFilesystem: true
                  capabilities:
                    drop: [ALL]
                volumeMounts:
                - name: {role}
                  mountPath: /etc/hotstuff
                - name: data
                  mountPath: /data
                  subPath: {role}
                - name: tmp
                  mountPath: /tmp
                  subPath: {role}
        """;

    private static string Secret(string service, string role) =>
        $"""
              - name: {role}
                secret:
                  secretName: {service}-{role}
                  defaultMode: 0440
        """;
}
