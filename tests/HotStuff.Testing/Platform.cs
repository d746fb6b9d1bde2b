using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Cryptography;
using Xunit.Sdk;

namespace HotStuff.Testing;

/// <summary>A fact that is reported as skipped on a platform that cannot run it.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PlatformFactAttribute(Needs needs) : FactAttribute
{
    public Needs Needs => needs;

    public override string? Skip => Platform.SkipReason(needs);
}

/// <summary>A theory that is reported as skipped on a platform that cannot run it.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PlatformTheoryAttribute(Needs needs) : TheoryAttribute
{
    public Needs Needs => needs;

    public override string? Skip => Platform.SkipReason(needs);
}

/// <summary>A row of a theory that is reported as skipped on a platform that cannot run it.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class PlatformDataAttribute(Needs needs, params object?[] values) : DataAttribute
{
    public Needs Needs => needs;

    public IReadOnlyList<object?> Values => values;

    public override string? Skip => Platform.SkipReason(needs);

    public override IEnumerable<object?[]> GetData(MethodInfo testMethod) => [values];
}

/// <summary>Probes each feature of the platform once.</summary>
internal static class Platform
{
    private static readonly ConcurrentDictionary<Needs, string?> Reasons = new();

    public static string? SkipReason(Needs needs) => Reasons.GetOrAdd(needs, static feature => feature switch
    {
        Needs.Unix when OperatingSystem.IsWindows() => "needs Unix",
        Needs.Linux when !OperatingSystem.IsLinux() => "needs Linux",
        Needs.SecondLoopback when !CanBind(IPAddress.Parse("127.0.0.2")) => "needs the loopback address 127.0.0.2",
        Needs.IPv6 when !CanBind(IPAddress.IPv6Loopback) => "needs IPv6",
        Needs.UnixSockets when !Socket.OSSupportsUnixDomainSockets => "needs Unix domain sockets",
        Needs.Ecdsa when !CanCreateEcdsaKey() => "needs to create ECDSA keys",
        Needs.ImmediateDeletion when !DeletesImmediately() => "needs a file system that deletes open files immediately",
        Needs.Mount when !CanMount("-t", "tmpfs", "tmpfs") => "needs root on Linux, to mount a tmpfs",
        Needs.DiskImage when !CanMountImage("ext4") => "needs mkfs.ext4 and root on Linux, to mount a disk image",
        Needs.Btrfs when !CanMountImage("btrfs") => "needs mkfs.btrfs and root on Linux: apt-get install btrfs-progs",
        Needs.ImitatedHsm when !OperatingSystem.IsLinux() || !File.Exists("/usr/bin/cc") => "needs a C compiler on Linux",
        Needs.SoftHsm or Needs.ImitatedHsm when SoftHsm.Module is null => "needs SoftHSM: apt-get install softhsm2",
        _ => null,
    });

    private static bool CanBind(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, port: 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool CanCreateEcdsaKey()
    {
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static bool DeletesImmediately()
    {
        using var directory = new TemporaryDirectory();
        using var file = File.Open(directory.File("open"), FileMode.CreateNew, FileAccess.Write, FileShare.Delete);
        File.Delete(file.Name);
        return Directory.GetFiles(directory.Path).Length == 0;
    }

    private static bool CanMount(params string[] source)
    {
        using var directory = new TemporaryDirectory();
        return OperatingSystem.IsLinux()
            && SystemProgram.Run("mount", [.. source, directory.Path]) == 0
            && SystemProgram.Run("umount", "-l", directory.Path) == 0;
    }

    private static bool CanMountImage(string type)
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("disk");
        using (var image = File.Create(file))
            image.SetLength(128 * 1024 * 1024);
        return SystemProgram.Run($"mkfs.{type}", "-q", file) == 0 && CanMount("-o", "loop", file);
    }
}
