using HotStuff.Client;
using HotStuff.Cluster;

namespace HotStuff.CommandLine;

/// <summary>The manifests that back up one replica in Kubernetes, and restore it before its first start.</summary>
internal sealed class KubernetesJobs(ReplicaMachine machine, string name)
{
    public const string RestoreScript = "restore";

    private const string Restored = "/data/restored";

    public string RestoreScriptText() =>
        $"""
        #!/bin/sh
        # Passes its arguments to hotstuff restore, in the container "restore", and then lets the replica start.
        set -eu
        # /tmp is in memory, and may be too small for a backup that comes through a pipe.
        TMPDIR=/data hotstuff {machine.RestoreArguments("/etc/hotstuff", "/data/replica")}
        if [ -e /data/replica/CURRENT ] && ! [ -e /data/replica/{RestoredStore.IdFile} ]; then touch {Restored}; fi

        """;

    public string RestorePatch() =>
        $"""
        # Keeps {machine.Validator.Replica} from starting until it is restored:
        #   kubectl exec -i {name}-0 -c restore -- sh {RestoreScript} - --lost-chain < BACKUP
        #   kubectl exec -i {name}-0 -c restore -- sh {RestoreScript} --salvage - < APPROVED
        apiVersion: apps/v1
        kind: StatefulSet
        metadata:
          name: "{name}"
        spec:
          template:
            spec:
              initContainers:
              - name: restore
                image: hotstuff
                imagePullPolicy: IfNotPresent
                # An earlier restore counts only while its data is there. The last pause lets kubectl exec end before the container does.
                command: [sh, -c, "[ -e /data/replica/CURRENT ] || rm -f {Restored}; until [ -e {Restored} ]; do sleep 1; done; sleep 1"]
        {KubernetesFiles.NodeEnvironment}
                workingDir: /etc/hotstuff
        {KubernetesFiles.Confinement(ReplicaMachine.Node)}{KubernetesFiles.ArchiveMount(machine)}

        """;

    public string BackupClaim() => Claim("backups", 100 + machine.BackupResponseGibibytes);

    /// <summary>The node's pod cannot mount the volume of the backups, which the job may need on another machine.</summary>
    public string PrivateValuesClaim() => Claim("private-backup", gibibytes: 20);

    /// <summary>It has the StatefulSet's name, because the name of a CronJob has the same limit of 52 characters.</summary>
    public string BackupCronJob() =>
        $"""
        # The daily backup. Its pod gets neither the replica's key nor its data directory.
        apiVersion: batch/v1
        kind: CronJob
        metadata:
          name: "{name}"
        spec:
          schedule: "{machine.Validator.Replica.Index * 7 % 60} 0 * * *"
          concurrencyPolicy: Forbid
          jobTemplate:
            spec:
              template:
                spec:
                  restartPolicy: OnFailure
                  automountServiceAccountToken: false
                  enableServiceLinks: false
                  securityContext:
                    runAsNonRoot: true
                    runAsUser: 1654
                    fsGroup: 1654
                    seccompProfile:
                      type: RuntimeDefault
                  containers:
                  - name: backup
                    image: hotstuff
                    imagePullPolicy: IfNotPresent
                    command: [sh, /etc/hotstuff/{BackupJob.Script}]
                    env:
                    - name: {EpochMemory.Variable}
                      value: {machine.BackupVolume}/epochs
                    securityContext:
                      allowPrivilegeEscalation: false
                      readOnlyRootFilesystem: true
                      capabilities:
                        drop: [ALL]
                    volumeMounts:
                    - name: job
                      mountPath: /etc/hotstuff
                    - name: backups
                      mountPath: {machine.BackupVolume}
                    - name: tmp
                      mountPath: /tmp
                  volumes:
                  - name: tmp
                    emptyDir:
                      medium: Memory
                  - name: backups
                    persistentVolumeClaim:
                      claimName: backups-{name}
                  - name: job
                    secret:
                      secretName: {name}-{ReplicaMachine.Node}
                      defaultMode: 0440
                      items: [{string.Join(", ", BackupFiles.Select(file => $"{{key: {file}, path: {file}}}"))}]

        """;

    private IEnumerable<string> BackupFiles =>
        new[] { BackupJob.Script, BackupJob.KeyFile, "genesis.json", machine.EpochFileName }.OfType<string>();

    private string Claim(string purpose, long gibibytes) =>
        $"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: {purpose}-{name}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests:
              storage: {gibibytes}Gi

        """;
}
