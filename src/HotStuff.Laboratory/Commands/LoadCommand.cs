using System.CommandLine;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff load</c>: the hidden command behind the client processes of <c>bench</c>.</summary>
internal sealed class LoadCommand : HostCommand
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(250);

    private readonly Option<string?> _genesis = CommonOptions.Genesis("The genesis file of the cluster");
    private readonly Option<string?> _spec = NewOption.OptionalText("--spec", "The load specification, as written by bench", "JSON");

    public LoadCommand()
        : base("load", "Generates load for bench, which controls it through standard input.")
    {
        Hidden = true;
        _genesis.Required = true;
        _spec.Required = true;
        Add(_genesis, _spec);
    }

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var spec = arguments.GetRequiredValue(_spec)!;
        var load = LoadLine.TryRead<LoadSpec>(spec) ?? throw ProblemException.Usage($"--spec is '{spec}'; allowed: what bench writes");
        await using var run = await LoadRun.ConnectAsync(
            Genesis.Load(arguments.GetRequiredValue(_genesis)!), load, history: null, cancellationToken);
        Send(new LoadLine(Ready: true));

        var told = await Console.In.ReadLineAsync(cancellationToken) ?? throw new ProblemException("the parent process has exited");
        if (LoadLine.TryRead<LoadWindow?>(told) is not { } window)
            throw ProblemException.Usage($"standard input has '{told}'; allowed: what bench writes");

        // The parent sends nothing more. Stop when it closes standard input, since it then no longer needs the result.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ParentPipe.Watch(stop);
        var running = run.RunAsync(window, stop.Token);
        while (await Task.WhenAny(running, Task.Delay(ReportInterval, CancellationToken.None)) != running)
            Send(new LoadLine(Committed: run.Committed));
        Send(new LoadLine(Result: await running));
        return ExitCode.Ok;
    }

    private static void Send(LoadLine line) => Console.Out.WriteLine(LoadLine.Write(line));
}
