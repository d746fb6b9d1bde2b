using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace HotStuff.Host.Tests;

/// <summary>
/// A secret that belongs to root, as Kubernetes and systemd mount it. Each node has a user of its own, and reads the secret as a member of
/// its group.
/// </summary>
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class SharedSecretTests : IDisposable
{
    private const int Group = 64_000;

    // A bound port that refuses connections. A caller that fails here has succeeded in reading its token.
    private readonly Socket _node = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public SharedSecretTests() => _node.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    public void Dispose() => _node.Dispose();

    [OtherUserFact]
    public async Task A_secret_owned_by_root_is_readable_only_through_its_group()
    {
        using var directory = new TemporaryDirectory();
        var secret = directory.File("token");
        await File.WriteAllTextAsync(secret, "shared");
        Assert.Equal(0, SystemProgram.Run("chmod", "0755", directory.Path));
        Assert.Equal(0, SystemProgram.Run("chown", $"0:{Group}", secret));

        Assert.Equal(0, SystemProgram.Run("chmod", "0440", secret));
        foreach (var user in (int[])[64_001, 64_002])
            Assert.Contains($"{_node.LocalEndPoint}", await ReadAsync(user, Group, secret), StringComparison.Ordinal);
        Assert.Contains("cannot read the file", await ReadAsync(64_003, 64_003, secret), StringComparison.Ordinal);

        Assert.Equal(0, SystemProgram.Run("chmod", "0444", secret));
        Assert.Contains("the file mode is 0444", await ReadAsync(64_001, Group, secret), StringComparison.Ordinal);

        // A node that could modify the file is more than a reader, so the file is rejected.
        Assert.Equal(0, SystemProgram.Run("chmod", "0460", secret));
        Assert.Contains("the file mode is 0460", await ReadAsync(64_001, Group, secret), StringComparison.Ordinal);
    }

    /// <summary>Runs a program that reads the secret, and returns its error.</summary>
    private async Task<string> ReadAsync(int user, int group, string secret)
    {
        string[] command = [OtherUserFactAttribute.Program, "pbm", $"{_node.LocalEndPoint}", "--token-file", secret, "hotstuff", "status"];
        var info = new ProcessStartInfo("setpriv", [.. OtherUserFactAttribute.As(user, group), .. command])
        {
            UseShellExecute = false,
            RedirectStandardError = true,
        };
        using var process = TestProcess.Start(info);
        var error = await process.StandardError.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return error;
    }
}

/// <summary>A test that runs the program as other users, and is skipped where it cannot.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class OtherUserFactAttribute : FactAttribute
{
    public OtherUserFactAttribute()
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            Skip = "needs root on Linux, to run the program as other users";
        else if (SystemProgram.Run("setpriv", [.. As(64_001, 64_000), "test", "-x", Program]) != 0)
            Skip = $"needs setpriv, and a checkout in which other users may run {Program}";
    }

    /// <summary>The program.</summary>
    public static string Program { get; } = Path.Combine(HotStuffProcess.Folder, "hotstuff");

    /// <summary>The setpriv options for a user with one supplementary group.</summary>
    public static string[] As(int user, int group) => [$"--reuid={user}", $"--regid={user}", $"--groups={group}"];
}
