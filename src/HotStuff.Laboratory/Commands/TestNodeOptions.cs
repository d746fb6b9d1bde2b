using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Hosting;
using HotStuff.Simulation;
using Serilog;

namespace HotStuff.Laboratory;

/// <summary>Node options that make a replica Byzantine, or replace its state machine.</summary>
internal sealed class TestNodeOptions : INodeExtension
{
    private readonly Option<string?> _misbehave = NewOption.OptionalChoice(
        "--misbehave", "Makes this replica Byzantine, for demonstrations", "BEHAVIOUR", [.. Behaviours.OfNodes]);

    private readonly Option<bool> _typed = NewOption.Flag("--typed", "Runs the counter sample instead of the key-value store");

    public IReadOnlyList<Option> Options => [_misbehave, _typed];

    public ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log)
    {
        var misbehaviour = arguments.GetValue(_misbehave);
        if (misbehaviour is not null)
            log.Warning("this replica is Byzantine on purpose: {Behaviour:l}", misbehaviour);
        return setup with
        {
            StateMachine = arguments.GetValue(_typed) ? new Counter() : setup.StateMachine,
            Misbehave = misbehaviour is null ? null : replica => Filter(misbehaviour, replica),
        };
    }

    private static EffectFilter Filter(string name, Replica replica)
    {
        var (behaviour, self) = (Behaviours.Create(name, replica.Self.Index), ByzantineContext.Of(replica));
        return (happened, effects) => behaviour.Instead(self, happened, effects);
    }
}
