namespace HotStuff.Testing;

/// <summary>A feature of the platform without which a test is skipped.</summary>
public enum Needs
{
    /// <summary>File modes, symbolic links or signals.</summary>
    Unix,

    /// <summary>The /proc file system, or another interface that only Linux has.</summary>
    Linux,

    /// <summary>The address 127.0.0.2, which macOS lacks by default.</summary>
    SecondLoopback,

    /// <summary>The address ::1.</summary>
    IPv6,

    /// <summary>Unix domain sockets, which Windows has but Wine lacks.</summary>
    UnixSockets,

    /// <summary>Creating ECDSA keys, as for every TLS certificate. Wine cannot.</summary>
    Ecdsa,

    /// <summary>A deleted file loses its name while it is still open. Wine and some Windows file systems keep the name.</summary>
    ImmediateDeletion,

    /// <summary>The right to mount a tmpfs.</summary>
    Mount,

    /// <summary>mkfs.ext4, and the right to mount its image.</summary>
    DiskImage,

    /// <summary>mkfs.btrfs, and the right to mount its image.</summary>
    Btrfs,

    /// <summary>The package softhsm2.</summary>
    SoftHsm,

    /// <summary>SoftHSM and a C compiler on Linux.</summary>
    ImitatedHsm,
}
