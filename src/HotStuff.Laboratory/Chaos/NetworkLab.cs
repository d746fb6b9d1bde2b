using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>
/// One network namespace per replica, joined by a <see cref="VirtualSwitch"/> with this process on the last port. Disposal removes them.
/// Names carry the process id, so that the next run can remove a killed run's leftovers.
/// </summary>
internal sealed class NetworkLab(int replicas) : IAsyncDisposable
{
    private const string Prefix = "hotstuff-";
    private const string NamespaceDirectory = "/run/netns";
    private const int Subnets = 250;

    private readonly int _subnet = FreeSubnet();
    private readonly List<TunDevice> _devices = [];

    public VirtualSwitch? Switch { get; private set; }

    /// <exception cref="ProblemException">A prerequisite or permission is missing.</exception>
    public static async Task<NetworkLab> CreateAsync(int replicas)
    {
        if (Missing() is { } missing)
            throw ProblemException.Usage($"--network needs {missing}");
        var lab = new NetworkLab(replicas);
        try
        {
            await lab.MakeAsync();
            return lab;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ProblemException)
        {
            await lab.DisposeAsync();
            throw ProblemException.Usage($"--network needs network namespaces and TUN devices, which cannot be created here: {e.Message}");
        }
    }

    /// <summary>The first missing prerequisite, or null.</summary>
    public static string? Missing()
    {
        if (!OperatingSystem.IsLinux())
            return "Linux";
        if (!Environment.IsPrivilegedProcess)
            return "root";
        if (!File.Exists(TunDevice.Path))
            return TunDevice.Path;
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        if (((string[])["ip", "nsenter", "unshare"])
            .FirstOrDefault(program => !path.Any(directory => File.Exists(Path.Combine(directory, program)))) is { } absent)
            return $"the program {absent}";
        using var attempt = Process.Start(
            new ProcessStartInfo("unshare", ["--net", "true"]) { UseShellExecute = false, RedirectStandardError = true })!;
        attempt.WaitForExit();
        return attempt.ExitCode == 0 ? null : "permission to create network namespaces";
    }

    public string AddressOf(int replica) => Address(replica + 1);

    /// <summary>The command prefix that runs a program in a replica's namespace.</summary>
    public static IReadOnlyList<string> LauncherOf(ReplicaId replica) =>
        ["nsenter", $"--net={NamespaceDirectory}/{NamespaceOf(replica.Index)}"];

    public async ValueTask DisposeAsync()
    {
        // Deleting a namespace deletes its interface, which unblocks the reader thread.
        Switch?.End();
        for (var i = 0; i < replicas; i++)
            await TryIpAsync("netns", "del", NamespaceOf(i));
        if (_devices.Count > replicas)
            await TryIpAsync("link", "del", _devices[^1].Name);
        foreach (var device in _devices)
            device.Dispose();
    }

    private async Task MakeAsync()
    {
        await RemoveLeftoversAsync();
        for (var i = 0; i < replicas; i++)
        {
            await IpAsync("netns", "add", NamespaceOf(i));
            var device = NewDevice(i);
            await IpAsync("link", "set", device.Name, "netns", NamespaceOf(i));
            await BringUpAsync(device, Address(i + 1), "-n", NamespaceOf(i));
            await IpAsync("-n", NamespaceOf(i), "link", "set", "lo", "up");
        }

        await BringUpAsync(NewDevice(replicas), Address(replicas + 1));
        Switch = new VirtualSwitch(_devices);
        Switch.Start();
    }

    private TunDevice NewDevice(int port)
    {
        var device = TunDevice.Create(string.Create(CultureInfo.InvariantCulture, $"hs{Environment.ProcessId}-{port}"));
        _devices.Add(device);
        return device;
    }

    private static async Task BringUpAsync(TunDevice device, string address, params string[] where)
    {
        await IpAsync([.. where, "addr", "add", $"{address}/24", "dev", device.Name]);
        await IpAsync([.. where, "link", "set", device.Name, "up"]);
    }

    private string Address(int lastByte) => string.Create(CultureInfo.InvariantCulture, $"10.77.{_subnet}.{lastByte}");

    private static string NamespaceOf(int replica) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Environment.ProcessId}-{replica}");

    /// <summary>The x of a subnet 10.77.x.0/24 that no local interface uses.</summary>
    private static int FreeSubnet()
    {
        var taken = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(found => found.GetIPProperties().UnicastAddresses)
            .Select(found => found.Address.GetAddressBytes())
            .Where(bytes => bytes is [10, 77, _, _])
            .Select(bytes => (int)bytes[2])
            .ToHashSet();
        return Enumerable.Range(0, Subnets).Select(i => (Environment.ProcessId + i) % Subnets).First(subnet => !taken.Contains(subnet));
    }

    private static async Task RemoveLeftoversAsync()
    {
        if (!Directory.Exists(NamespaceDirectory))
            return;
        foreach (var name in Directory.GetFiles(NamespaceDirectory, $"{Prefix}*").Select(Path.GetFileName))
        {
            if (name!.Split('-') is [_, var owner, _] && int.TryParse(owner, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && !Directory.Exists($"/proc/{id}"))
                await TryIpAsync("netns", "del", name);
        }
    }

    private static async Task IpAsync(params string[] arguments)
    {
        if (await TryIpAsync(arguments) is { } problem)
            throw new ProblemException($"ip {string.Join(' ', arguments)}: {problem}");
    }

    private static Task<string?> TryIpAsync(params string[] arguments) => Executable.RunAsync(["ip", .. arguments]);
}
