using System.CommandLine;
using HotStuff.Hosting;
using Serilog;

namespace HotStuff.Benchmarks;

/// <summary>The tool's node options for tests, and one that crashes the replica at a write.</summary>
internal sealed class CrashOptions : INodeExtension
{
    private readonly TestNodeOptions _others = new();

    private readonly Option<CrashPoint> _dieAt = new("--die-at")
    {
        Required = true,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (CrashPoint.TryParse(text) is { } crash)
                return crash;
            result.AddError($"--die-at is '{text}'; allowed: POINT:N, N from 1 up, POINT one of {string.Join(", ", CrashPoint.Names)}");
            return null;
        },
    };

    public IReadOnlyList<Option> Options => [.. _others.Options, _dieAt];

    public ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log)
    {
        var crash = arguments.GetRequiredValue(_dieAt);
        var pass = crash.Watch(OwnProcess.Kill);
        var state = setup.Settings.State with { Passes = point => pass(PersistencePoint.BeforeBatch + (int)point) };
        return _others.Change(setup, arguments, log) with
        {
            Settings = setup.Settings with { State = state },
            Wrap = store => new CrashingStore(store, crash, OwnProcess.Kill),
        };
    }
}
