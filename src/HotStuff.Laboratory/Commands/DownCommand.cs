using System.CommandLine;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff down</c>: stops a local cluster and keeps its data.</summary>
internal sealed class DownCommand : HostCommand
{
    private readonly Option<string> _directory = CommonOptions.LocalDirectory();

    public DownCommand()
        : base("down", "Stops the local cluster in a directory, and keeps its data.") => Options.Add(_directory);

    public override IReadOnlyList<string> Examples => ["hotstuff down --dir ./local"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var directory = new ClusterDirectory(arguments.GetRequiredValue(_directory));
        using var consortium = LocalConsortium.IsIn(directory) ? new LocalConsortium(directory) : null;
        using var cluster = new LastingCluster(directory, directory.LoadGenesis());
        var stopped = await (consortium?.StopAsync() ?? cluster.StopAsync());
        var all = cluster.Genesis.Validators.Length;
        Console.Out.WriteLine(stopped == 0 ? $"none of {all} replicas was running" : $"{stopped} of {all} replicas stopped");
        return ExitCode.Ok;
    }
}
