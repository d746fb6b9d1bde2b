using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Faults that the code around the protocol could have. Seeds of whole nodes must find each of them.</summary>
[Trait("Run", "long")]
public sealed class NodeMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Journal = "src/HotStuff.Typed/Changes/Journal.cs";
    private const string Running = "src/HotStuff.Typed/Machine/TypedStateMachine.Running.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "one replica's claim decides the chain's height",
            "src/HotStuff.Client/ChainStatus.cs",
            ".Take(Configuration.Committee.OneHonest).LastOrDefault(Height.Genesis)",
            ".FirstOrDefault(Height.Genesis)",
            ["nodes: liars,reconfigure"],
            ["Recovers"]),
        new(
            "one replica vetoes epochs by claiming data format 1",
            "src/HotStuff.Client/HotStuffClient.cs",
            "WithoutEpochs = options.Genesis.Limits.Format.HasSignedCommands",
            "WithoutEpochs = options.Genesis is null",
            ["nodes: liars,reconfigure"],
            ["Recovers"]),
        new(
            "f+1 replicas confirm a linearizable query",
            "src/HotStuff.Client/Sessions/LatestCollector.cs",
            "same.Count + notLater >= committee.Quorum",
            "same.Count + notLater >= committee.OneHonest",
            ["nodes: stale"],
            ["Linearizable", "Rights"]),
        new(
            "a watch above the chain's height is not told",
            "src/HotStuff.Client/KeyValueWatch.cs",
            "await RequireReachedAsync(cancellation);",
            "await Task.CompletedTask;",
            ["nodes: none"],
            ["Recovers"]),
        new(
            "one replica's claim hides from a watch that it is above the chain's height",
            "src/HotStuff.Client/KeyValueWatch.cs",
            "client is not IKnownEpochs { HasSignedCommands: true }",
            "client is not null",
            ["nodes: liars,reconfigure"],
            ["Recovers"]),
        new(
            "a subscriber above the chain's last change is not told",
            Journal,
            "if (request.After > clock.LastChange) return AnswerKind.NoSuchChange;",
            "",
            ["nodes: none"],
            ["Recovers"]),
        new(
            "a subscriber of another history is not told",
            Journal,
            "if (history == 0) return null;",
            "if (history == 0 || request.After > 0) return null;",
            ["nodes: none"],
            ["ChangesInOrder"]),
        new(
            "subscribers do not learn of a new version",
            Running,
            "if (IsFormat2 && (_clock.Version > 1 || State.HasChanges))",
            "if (_clock.Version < 0)",
            ["nodes: upgrade"],
            ["ChangesInOrder"]),
        new(
            "responses to garbage are stored",
            Running,
            "is AnswerKind.NotUnderstood or AnswerKind.Denied",
            "is AnswerKind.Denied",
            ["nodes: clients"],
            ["Bounded"]),
        new(
            "a client may run the command of a timer",
            Running,
            "RulesVersion >= handler.TimerOnlySince",
            "RulesVersion < 0",
            ["nodes: none"],
            ["TimerFiresOnce"]),
        new(
            "a timer cannot be due at the end of time",
            "src/HotStuff.Typed/TypedStateMachine.cs",
            "AddTimer(at < latest ? at : latest, command)",
            "AddTimer(at, command)",
            ["nodes: none"],
            ["Linearizable"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
