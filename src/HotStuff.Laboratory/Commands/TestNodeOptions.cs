using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Hosting;
using HotStuff.Simulation;
using Serilog;

namespace HotStuff.Laboratory;

/// <summary>Node options that make a replica Byzantine, crash it at a write, or replace its state machine.</summary>
internal sealed class TestNodeOptions : INodeExtension
{
    private readonly Option<string?> _misbehave = NewOption.OptionalChoice(
        "--misbehave", "Makes this replica Byzantine, for demonstrations", "BEHAVIOUR", [.. Behaviours.OfNodes]);

    private readonly Option<CrashPoint?> _dieAt = DieAtOption();
    private readonly Option<bool> _typed = NewOption.Flag("--typed", "Runs the counter sample instead of the key-value store");

    public IReadOnlyList<Option> Options => [_misbehave, _dieAt, _typed];

    public ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log)
    {
        var misbehaviour = arguments.GetValue(_misbehave);
        if (misbehaviour is not null)
            log.Warning("this replica is Byzantine on purpose: {Behaviour:l}", misbehaviour);
        var pass = arguments.GetValue(_dieAt)?.Watch(OwnProcess.Kill);
        var state = setup.Settings.State with { Passes = point => pass?.Invoke(PersistencePoint.BeforeBatch + (int)point) };
        return setup with
        {
            Settings = setup.Settings with { State = state },
            StateMachine = arguments.GetValue(_typed) ? new Counter() : setup.StateMachine,
            Misbehave = misbehaviour is null ? null : replica => Filter(misbehaviour, replica),
            Wrap = arguments.GetValue(_dieAt) is { } crash ? store => new CrashingStore(store, crash, OwnProcess.Kill) : null,
        };
    }

    private static Option<CrashPoint?> DieAtOption() => new("--die-at")
    {
        Description = "Kills this process at one of its writes",
        HelpName = "POINT:N",
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (CrashPoint.TryParse(text) is { } crash)
                return crash;
            result.AddError($"--die-at is '{text}'; allowed: POINT:N, N from 1 up, POINT one of {string.Join(", ", CrashPoint.Names)}");
            return null;
        },
    };

    private static EffectFilter Filter(string name, Replica replica)
    {
        var (behaviour, self) = (Behaviours.Create(name, replica.Self.Index), ByzantineContext.Of(replica));
        return (happened, effects) => behaviour.Instead(self, happened, effects);
    }
}
