namespace HotStuff.Host.Tests.Running;

/// <summary>A cluster that <c>hotstuff up</c> started in a directory of its own, and the commands that find it there.</summary>
public class ClusterUnderTest : IAsyncLifetime
{
    public int BasePort { get; } = FreePorts.BasePort();

    public string Path { get; } = Directory.CreateTempSubdirectory("hotstuff-test-").FullName;

    public async Task InitializeAsync()
    {
        try
        {
            await PrepareAsync();
            (await UpAsync()).Succeeded();
        }
        catch
        {
            // After a failed initialization nothing else disposes the cluster.
            await DisposeAsync();
            throw;
        }
    }

    public async Task DisposeAsync()
    {
        if (!Directory.Exists(Path))
            return;
        await RunAsync("down");
        Directory.Delete(Path, recursive: true);
    }

    public string File(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Creates the files that <c>up</c> should find in the directory.</summary>
    internal virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>The process id that <c>up</c> recorded.</summary>
    internal int PidOf(int replica) => int.Parse(System.IO.File.ReadAllText(File($"replica-{replica}.pid")).Split(' ')[0]);

    internal Task<ProcessResult> UpAsync() => RunAsync("up", "--base-port", $"{BasePort}");

    internal Task<ProcessResult> RunAsync(params string[] arguments) => Tool.RunAsync(RunningCluster.Bound, [.. arguments, "--dir", Path]);
}

/// <summary>A cluster without the services for operators and browsers, which account for a third of the startup cost.</summary>
public sealed class PlainClusterUnderTest : ClusterUnderTest
{
    public const string Settings = "hotstuff { ops.enabled = off, http.enabled = off, commands.enabled = off }";

    public int Replicas { get; init; } = 4;

    /// <summary>Options of <c>keygen</c> for other limits than the usual ones.</summary>
    public string[] Limits { get; init; } = [];

    internal override async Task PrepareAsync()
    {
        string[] keygen = ["keygen", "--replicas", $"{Replicas}", "--base-port", $"{BasePort}", "--out", Path, .. Limits];
        (await Tool.RunAsync(keygen)).Succeeded();
        await System.IO.File.WriteAllTextAsync(File("node.conf"), Settings);
    }
}
