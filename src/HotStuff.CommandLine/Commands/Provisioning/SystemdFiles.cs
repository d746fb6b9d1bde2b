using HotStuff.Cluster;
using HotStuff.Hosting;

namespace HotStuff.CommandLine;

/// <summary>The systemd services of a replica's machine, and the script that installs them.</summary>
internal sealed class SystemdFiles(ReplicaMachine machine)
{
    /// <summary>The installation directory.</summary>
    public const string Home = "/var/lib/hotstuff";

    private const string Program = "/usr/local/bin/hotstuff";
    private const string Socket = $"{Home}/{ReplicaMachine.SocketFolder}";
    private const string BackupUnit = "hotstuff-backup";

    // Gives each message one entry, with its priority. With this prefix, the program's own settings take precedence.
    private const string JournalFormat = "\nEnvironment=DOTNET_Logging__Console__FormatterName=systemd";

    private const string BackupTimer =
        """
        [Unit]
        Description=Daily HotStuff backup

        [Timer]
        OnCalendar=daily
        RandomizedDelaySec=30min
        Persistent=yes

        [Install]
        WantedBy=timers.target

        """;

    // Omits MemoryDenyWriteExecute, because the JIT compiler needs memory that is writable and executable.
    // Omits ProtectClock, which before systemd 252 also blocks a token's device. Capabilities and the system call filter protect the clock.
    private const string Sandbox =
        """
        CapabilityBoundingSet=
        LockPersonality=yes
        NoNewPrivileges=yes
        PrivateDevices=yes
        PrivateTmp=yes
        ProtectControlGroups=yes
        ProtectHome=yes
        ProtectHostname=yes
        ProtectKernelLogs=yes
        ProtectKernelModules=yes
        ProtectKernelTunables=yes
        ProtectProc=invisible
        ProtectSystem=strict
        RemoveIPC=yes
        RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
        RestrictNamespaces=yes
        RestrictRealtime=yes
        RestrictSUIDSGID=yes
        SystemCallArchitectures=native
        SystemCallErrorNumber=EPERM
        SystemCallFilter=@system-service
        SystemCallFilter=~@privileged
        UMask=0077
        """;

    public void Write(string folder)
    {
        if (Volumes.FirstOrDefault(IsHiddenBySandbox) is { } hidden)
        {
            throw ProblemException.Usage(
                $"the services cannot write to {hidden}, because systemd hides /home, /root, /run/user, /tmp and /var/tmp from them; "
                + "choose another directory, for example in /srv");
        }

        foreach (var role in machine.Roles)
        {
            var archive = role == ReplicaMachine.Node ? machine.ArchiveVolume : null;
            TextFiles.Create(Path.Combine(folder, $"{UnitOf(role)}.service"), Unit(role, archive));
        }

        if (machine.BackupVolume is { } volume)
        {
            TextFiles.Create(Path.Combine(folder, $"{BackupUnit}.service"), BackupService(volume));
            TextFiles.Create(Path.Combine(folder, $"{BackupUnit}.timer"), BackupTimer);
        }

        TextFiles.Create(Path.Combine(folder, "install"), Script());
    }

    /// <summary>systemd does not start a service while one of its ReadWritePaths is missing, and tries again.</summary>
    private string Unit(string role, string? volume) =>
        $"""
        [Unit]
        Description=HotStuff {role} {machine.Validator.Replica}
        Wants=network-online.target
        After=network-online.target time-sync.target
        StartLimitIntervalSec=0{(volume is null ? "" : $"\nRequiresMountsFor={volume}")}

        [Service]
        Type=exec
        User={UnitOf(role)}
        WorkingDirectory={Home}/{role}
        ReadWritePaths={Home}/{role}{(volume is null ? "" : $" {machine.FolderOn(volume)}")}{FurtherPathOf(role)}
        ExecStart={CommandOf(role)}{(role == ReplicaMachine.Node && machine.Program is not null ? JournalFormat : "")}
        Restart=always
        RestartSec=5
        # A node that an operator has killed with pbm stays down. So does one that systemctl has stopped.
        RestartPreventExitStatus={OwnProcess.KilledCode}
        LimitNOFILE=65536

        {Sandbox}

        [Install]
        WantedBy=multi-user.target

        """;

    /// <summary>It has no Restart, because before systemd 257 a manual start would wait for the pending retry.</summary>
    private string BackupService(string volume) =>
        $"""
        [Unit]
        Description=HotStuff backup from {machine.Validator.Replica}
        After={NodeUser}.service
        RequiresMountsFor={volume}

        [Service]
        Type=oneshot
        User={NodeUser}
        ReadWritePaths={machine.FolderOn(volume)}
        ExecStart=/bin/sh {Home}/{ReplicaMachine.Node}/{BackupJob.Script}

        {Sandbox}

        """;

    private static string NodeUser => UnitOf(ReplicaMachine.Node);

    // The socket inherits the node's group.
    private static string MakeSocketFolder =>
        $"\nmkdir -p {Socket}\nchown {UnitOf(ReplicaMachine.Signer)}:{NodeUser} {Socket}\nchmod 2750 {Socket}";

    private string MovePrivateValuesBackup => machine.PrivateValuesBackup is { } path && $"{machine.BackupVolume}/r$old-private" is var old
        ? $"\n    if [ -d {old} ] && ! [ -e {path} ]; then mv {old} {path}; fi"
        : "";

    private string FirstStartFile => $"{ReplicaMachine.Node}/{FirstStart.FileNameOf(machine.Validator.Replica)}";

    private IEnumerable<string> Timers => machine.BackupVolume is null ? [] : [$"{BackupUnit}.timer"];

    private IEnumerable<string> Volumes => new[] { machine.ArchiveVolume, machine.BackupVolume }.OfType<string>();

    private IEnumerable<string> Folders => Volumes.Select(machine.FolderOn).Append(machine.PrivateValuesBackup).OfType<string>();

    private IEnumerable<string> Programs =>
        machine.Roles.Select(role => CommandOf(role).Split(' ')[0]).Union(Timers.Select(_ => Program), StringComparer.Ordinal);

    // The minus lets the replica run while the volume of the backups is missing.
    private string FurtherPathOf(string role) =>
        role == ReplicaMachine.Signer ? $" {Socket}" : machine.PrivateValuesBackup is { } path ? $" -{path}" : "";

    private string CommandOf(string role) => role == ReplicaMachine.Signer
        ? $"{Program} signer @{ReplicaMachine.SignerOptions}"
        : machine.Program ?? $"{Program} node --config {ReplicaMachine.Settings}";

    private string Script() =>
        $"""
        #!/bin/sh
        # Sets up this machine, as root: a user for each service, the services, and their start with the machine.
        # Any arguments go to hotstuff restore, which fills the data directory before the first start.
        set -eu
        for program in {string.Join(' ', Programs)}; do
          if ! [ -x $program ]; then echo "install: $program is missing: install the program first" >&2; exit 1; fi
        done
        {string.Concat(Volumes.Select(RequireMounted))}caller=$PWD
        cd "$(dirname "$0")"
        if ! [ . -ef {Home} ]; then{(machine.Epoch is null ? "" : ReplacePredecessor())}
          # Copying again would bring back keys and certificates that have been replaced.
          if [ -e {Home}/node/genesis.json ]; then
            echo "install: {Home} has a replica already: run {Home}/install $*" >&2; exit 1
          fi
          mkdir -p {Home}
          cp -R ./* {Home}
          # This folder may be installed again after a loss, and must not begin a second history then.
          rm -f {FirstStartFile} || rm -f {Home}/{FirstStartFile}
          cd {Home}
        fi
        chmod 755 .
        {string.Join("\n", machine.Roles.Select(UserOf))}{(machine.HasSigner ? MakeSocketFolder : "")}
        {string.Concat(Folders.Select(MakeFolder))}{Restore()}
        cp {string.Join(' ', Timers.Prepend("./*.service"))} /etc/systemd/system/
        systemctl daemon-reload
        status=0
        systemctl enable --now {string.Join(' ', machine.Roles.Select(UnitOf).Concat(Timers))} || status=$?
        {RequireRunning()}
        exit $status

        """;

    /// <summary>A replacement on the same machine sets the files of the stopped replica aside, and takes its private values.</summary>
    private string ReplacePredecessor() =>
        $"""

          old=$(sed -n '1s/^# The settings of r\([0-9]*\) .*/\1/p' {Home}/node/{ReplicaMachine.Settings} 2> /dev/null || true)
          if [ -n "$old" ] && [ "$old" -lt {machine.Validator.Replica.Index} ] && ! [ -e {Home}-r$old ]; then
            for unit in {UnitOf(ReplicaMachine.Node)} {UnitOf(ReplicaMachine.Signer)}; do
              systemctl is-active --quiet $unit || continue
              echo "install: r$old still runs here: to replace it, first run: systemctl disable --now $unit" >&2; exit 1
            done
            mv {Home} {Home}-r$old
            mkdir -m 700 -p {Home}/node
            if [ -d {Home}-r$old/node/data-private ]; then mv {Home}-r$old/node/data-private {Home}/node; fi{MovePrivateValuesBackup}
            echo "The keys and the data of r$old are now in {Home}-r$old."
          fi
        """;

    private string RequireRunning() =>
        $"""
        # A program can also fail soon after its start, for example at a file that its user cannot read.
        for _ in 1 2 3 4 5 6 7 8 9 10; do
          sleep 1
          for unit in {string.Join(' ', machine.Roles.Select(UnitOf))}; do
            systemctl is-active --quiet $unit && continue
            journalctl --no-pager -n 20 -u $unit >&2 || true
            echo "install: $unit does not start: fix the cause that its log shows above, and run: sh {Home}/install" >&2; exit 1
          done
        done
        """;

    /// <summary>Lines that make the restore compare what is left of this node's archive, and its newest backup.</summary>
    private IEnumerable<string> OwnCopies
    {
        get
        {
            if (machine.ArchiveVolume is { } archive)
                yield return $"\n  [ ! -e {machine.FolderOn(archive)}/.id ] || set -- \"$@\" --own {machine.FolderOn(archive)}";
            if (machine.BackupVolume is { } backups)
            {
                yield return $"\n  newest=$({BackupJob.ListIn(machine.FolderOn(backups))} | tail -n 1)";
                yield return "\n  [ ! -e \"$newest\" ] || set -- \"$@\" --own \"$newest\"";
            }
        }
    }

    private string Restore() =>
        $"""
        awaited=$(cat node/data/{RestoredStore.IdFile} 2> /dev/null || true)
        if [ $# -gt 0 ]; then
          touch restoring{string.Concat(OwnCopies)}
          (cd "$caller" && runuser -u {NodeUser} -- {Program} {machine.RestoreArguments($"{Home}/node", $"{Home}/node/data")})
        fi
        if [ -e node/data/{RestoredStore.IdFile} ]; then
          echo "Nothing is started yet. Draft and approve the salvage of the restore $(cat node/data/{RestoredStore.IdFile})"
          echo "in your own folder, with your genesis file and copies. Then run: sh {Home}/install --salvage - < FILE"; exit 0
        fi
        # Replicas that start without their data would begin a new history, and acknowledge commands in it.
        if [ -e restoring ] && ! [ -e node/data/CURRENT ]; then
          echo "install: nothing is restored, so nothing was started: repeat the restore, or delete {Home}/restoring" >&2; exit 1
        fi
        # The salvage may repeat the number of a lost epoch, in which the signer would refuse to sign again.
        if [ -n "$awaited" ] && [ -d signer/signer ]; then
          systemctl stop {UnitOf(ReplicaMachine.Signer)} || true
          rm -f signer/signer/*
        fi
        rm -f restoring
        """;

    /// <summary>Whether ProtectHome or PrivateTmp covers a path.</summary>
    private static bool IsHiddenBySandbox(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries)
        is ["home" or "root" or "tmp", ..] or ["run", "user", ..] or ["var", "tmp", ..];

    private static string RequireMounted(string volume) =>
        $"""
        if ! [ -d {volume} ] || (findmnt --fstab {volume} > /dev/null && ! mountpoint -q {volume}); then
          echo "install: {volume} is missing or not mounted" >&2; exit 1
        fi

        """;

    private static string MakeFolder(string folder) =>
        $"""
        [ -d {folder} ] || mkdir -m 700 {folder}
        chown -R {NodeUser}: {folder}

        """;

    /// <summary>The name of both the role's service and its user.</summary>
    private static string UnitOf(string role) => role == ReplicaMachine.Signer ? "hotstuff-signer" : "hotstuff";

    private static string UserOf(string role) =>
        $"""
        id {UnitOf(role)} > /dev/null 2>&1 || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin {UnitOf(role)}
        chown -R {UnitOf(role)}: {role}
        """;
}
