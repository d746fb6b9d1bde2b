using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Pending commands: how many are kept, from which origins, and in which order they enter blocks.</summary>
[Trait("Run", "long")]
public sealed class MempoolMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Mempool = "src/HotStuff.Consensus/Commands/Mempool.cs";
    private const string Selection = "src/HotStuff.Consensus/Commands/BlockSelection.cs";
    private const string Batching = "src/HotStuff.Consensus/Commands/BlockBatching.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "a leader waits for commands without a deadline",
            Batching,
            "if (!hasCommands || _deadline is not null)",
            "if (true)",
            ["trickle after a burst"],
            ["EventualCommit"]),
        new(
            "each arrival restarts the leader's wait for commands",
            Batching,
            "if (_startedView != view)",
            "if (true)",
            ["trickle after a burst"],
            ["EventualCommit"]),
        new(
            "the mempool is unbounded",
            Mempool,
            "if (!queue.HasCapacityFor(batch) || (queue == _own && !queue.IsWithinShare(batch)))",
            "if (false)",
            ["flood"],
            ["BoundedState"]),
        new(
            "peers use the mempool capacity of local clients",
            Mempool,
            "forwardedBy is { } peer ? QueueOf(peer) : _own);",
            "_own);",
            ["room for everybody"],
            ["FairShare"]),
        new(
            "all peers share one mempool queue",
            Mempool,
            "forwardedBy is { } peer ? QueueOf(peer) : _own);",
            "forwardedBy is null ? _own : _unnamed ??= NewPeerQueue(null));",
            ["room for everybody"],
            ["FairShare"]),
        new(
            "one origin fills a block before the next gets its share",
            Selection,
            "if (_contenders[i].Share < smallest.Share)",
            "if (false)",
            ["shares of a block"],
            ["FairShare"]),
        new(
            "a command is queued only for its first origin",
            Mempool,
            "if (pending?.CopyIn(queue) is not null)",
            "if (pending is not null)",
            ["captured command"],
            ["FairShare"]),
        new(
            "nobody has precedence",
            Mempool,
            "proposals % ProposalsToPrecedence == ProposalsToPrecedence - 1",
            "proposals < 0",
            ["command as large as a block"],
            ["FairShare"]),
        new(
            "the same origin has precedence each time",
            Mempool,
            "_first = (_began + 1) % _queues.Count;",
            "_first = _began;",
            ["command as large as a block"],
            ["FairShare"]),
        new(
            "a copy expires only with the first one under its key",
            Mempool,
            "queue.Add(copy); _byExpiry.Add(copy);",
            "queue.Add(copy); if (pending.Copies.Count == 1) _byExpiry.Add(copy);",
            ["worlds of conflicting batches"],
            ["OnlyWhatWasGiven"]) { FirstSeed = 38 },
        new(
            "a new command is not forwarded to the next leader",
            "src/HotStuff.Consensus/Commands/Forwarding.cs",
            "else if (nextProposer != self && !pacemaker.Complaining)",
            "else if (false)",
            ["command for one alone"],
            ["EventualCommit"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
