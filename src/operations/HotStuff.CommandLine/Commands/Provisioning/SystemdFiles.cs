namespace HotStuff.CommandLine;

/// <summary>The systemd services of a replica's machine, and the script that installs them.</summary>
internal sealed class SystemdFiles(ReplicaMachine machine)
{
    /// <summary>The installation directory.</summary>
    public const string Home = "/var/lib/hotstuff";

    private const string Program = "/usr/local/bin/hotstuff";

    // Omits MemoryDenyWriteExecute, because the JIT compiler needs memory that is writable and executable.
    private const string Sandbox =
        """
        CapabilityBoundingSet=
        LockPersonality=yes
        NoNewPrivileges=yes
        PrivateDevices=yes
        PrivateTmp=yes
        ProtectClock=yes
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
        foreach (var role in machine.Roles)
            TextFiles.Create(Path.Combine(folder, $"{UnitOf(role)}.service"), Unit(role));

        TextFiles.Create(Path.Combine(folder, "install"), Script());
    }

    private string Unit(string role) =>
        $"""
        [Unit]
        Description=HotStuff {role} {machine.Validator.Replica}
        Wants=network-online.target
        After=network-online.target time-sync.target
        StartLimitIntervalSec=0

        [Service]
        User={UnitOf(role)}
        WorkingDirectory={Home}/{role}
        ReadWritePaths={Home}/{role}
        ExecStart={CommandOf(role)}
        Restart=on-failure
        RestartSec=5
        TimeoutStopSec=15
        LimitNOFILE=65536

        {Sandbox}

        [Install]
        WantedBy=multi-user.target

        """;

    private string CommandOf(string role) => role == ReplicaMachine.Signer
        ? $"{Program} signer @{ReplicaMachine.SignerOptions}"
        : machine.Program ?? $"{Program} node --config {ReplicaMachine.Settings}";

    private string Script() =>
        $"""
        #!/bin/sh
        # Sets up this machine, as root: a user for each service, the services, and their start with the machine.
        set -eu
        for program in {string.Join(' ', machine.Roles.Select(role => CommandOf(role).Split(' ')[0]).Distinct())}; do
          if ! [ -x $program ]; then echo "install: $program is missing: install the program first" >&2; exit 1; fi
        done
        cd "$(dirname "$0")"
        if ! [ . -ef {Home} ]; then
          # Copying again would bring back keys and certificates that have been replaced.
          if [ -e {Home}/node ]; then echo "install: {Home} has a replica already: run {Home}/install" >&2; exit 1; fi
          mkdir -p {Home}
          cp -R ./* {Home}
          cd {Home}
        fi
        chmod 755 .
        {string.Join("\n", machine.Roles.Select(UserOf))}
        cp ./*.service /etc/systemd/system/
        systemctl daemon-reload
        systemctl enable --now {string.Join(' ', machine.Roles.Select(UnitOf))}

        """;

    /// <summary>The name of both the role's service and its user.</summary>
    private static string UnitOf(string role) => role == ReplicaMachine.Signer ? "hotstuff-signer" : "hotstuff";

    private static string UserOf(string role) =>
        $"""
        id {UnitOf(role)} > /dev/null 2>&1 || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin {UnitOf(role)}
        chown -R {UnitOf(role)}: {role}
        """;
}
