using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Faults that the code around the protocol could have. Seeds of whole nodes must find each of them.</summary>
[Trait("Run", "long")]
public sealed class NodeMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Journal = "src/HotStuff.Typed/Changes/Journal.cs";

    private static readonly Change OneApprovalInvites =
        new("src/HotStuff.Cluster/Epochs/PendingDraft.cs", "approvers.Count < current.Committee.OneHonest", "approvers.Count < 1");

    internal static readonly Mutant[] Mutants =
    [
        .. MembershipMutants.All,
        .. ValueMutants.All,
        new(
            "a replay may change the rows of a block",
            "src/HotStuff.Cluster/State/Divergence/StoredChecksums.cs",
            "if (page.OutcomeOf(block) is { } stored)",
            "if (page.OutcomeOf(block) is { } stored && stored == outcome)",
            ["nodes: restart"],
            ["NeverStops", "EqualStates"]),
        new(
            "a new build may read the stored rows differently",
            "src/HotStuff.Typed/Versions/StoredContract.cs",
            "!own.SequenceEqual(recorded, StringComparer.Ordinal)",
            "own is null",
            ["nodes: restart"],
            ["NeverStops", "EqualStates"]),
        new(
            "replicas without data vouch for each other",
            "src/HotStuff.Consensus/Safety/RecoveryRound.cs",
            "if (response.KnowsItsVotes)",
            "if (true)",
            ["nodes: unmounted disks"],
            ["OneChain"]),
        new(
            "a replica without data trusts the record that it has written meanwhile",
            "src/HotStuff.Cluster/Epochs/EpochSetup.cs",
            "IsBlank = store.IsBlank,",
            "IsBlank = store.LoadRecord() is null,",
            ["nodes: unmounted disks"],
            ["OneChain"]),
        new(
            "the signatures of an epoch that has ended prove a checkpoint",
            [
                new("src/HotStuff.Crypto/History/ChainHistory.cs", "height >= end.Height &&", "height < Height.Genesis &&"),
                new("src/HotStuff.Crypto/History/CheckpointClaim.cs", "(end.Height, end.Closing)", "(Statement.Height, Statement.Block)"),
                new("src/HotStuff.Consensus/Epochs/EpochEnding.cs", "Value.Epoch == setup.Committee.Epoch", "Value.Epoch <= setup.Committee.Epoch"),
            ],
            ["member: old checkpoints"],
            ["OneHistory", "Recovers"]) { FirstSeed = 107 },
        new(
            "sessions outlast a restore",
            "src/HotStuff.StateMachine/Execution/ClientTable.cs",
            "_limits.History > 0 &&",
            "_limits.History < 0 &&",
            ["member: old batches"],
            ["OneHistory"]) { FirstSeed = 141 },
        new(
            "signatures do not name their history",
            "src/HotStuff.Consensus/Encoding/SigningScope.cs",
            "History == default ?",
            "statement.Length > 0 ?",
            ["member: lost epoch"],
            ["OneHistory", "Recovers"]) { FirstSeed = 980 },
        new(
            "one replica's end certificate of a restore is enough",
            "src/HotStuff.Crypto/History/ReplicaChoice.cs",
            ">= Needed(committee)",
            ">= 1",
            ["member: withdrawn restore"],
            ["NeverStops"]) { FirstSeed = 257 },
        new(
            "one key may fill the consensus port",
            [
                new("src/HotStuff.Cluster/Network/Connections/InboundConnection.cs", "gate.Inbound.LimitKeyOf(this);", ""),
                new(
                    "src/HotStuff.Cluster/Network/Connections/PeerConnections.cs",
                    "_connections.TryMakeRoom((open, _) => Eviction.OldestOfBusiestHost(open, other => other.RemoteAddress.Host));",
                    "if (Count >= MaxConnections) return secured.Stream!.DisposeAsync().AsTask();"),
            ],
            ["member: connections"],
            ["Recovers"]) { FirstSeed = 21 },
        new("one approval invites new replicas", [OneApprovalInvites], ["member: guests"], ["Bounded"]) { FirstSeed = 102 },
        new(
            "the notice of an invited key outlasts that key",
            [
                OneApprovalInvites,
                new("src/HotStuff.Cluster/Epochs/Membership.cs", "Before(chain.Latest)];", "Before(chain.Latest), Next];"),
                new("src/HotStuff.Crypto/Configuration/Addresses/AddressBook.cs", "Key == identityKey", "true"),
            ],
            ["member: notices"],
            ["Recovers"]) { FirstSeed = 747 },
        new(
            "a removed validator still gets the proposals",
            "src/HotStuff.Cluster/Actors/Consensus/PersistAndSend/EffectInterpreter.cs",
            " && !known.HasRemoved(link.Address.Replica)",
            "",
            ["member: removal"],
            ["CutOff"]) { FirstSeed = 109 },
        new(
            "any process at a new validator's address lets its epoch begin",
            "src/HotStuff.Cluster/Node/Epochs/EpochOperations.cs",
            "is { IsUp: true, Identity: { } proof } && epochs.Known.Authenticate(proof)?.PublicKey == joining.IdentityKey",
            "is not null",
            ["nodes: liars,reconfigure"],
            ["Recovers"]) { FirstSeed = 14 },
        new(
            "one replica's claim decides the chain's height",
            "src/HotStuff.Client/ChainStatus.cs",
            ".Take(Configuration.Committee.MinWitnesses).LastOrDefault(Height.Genesis)",
            ".FirstOrDefault(Height.Genesis)",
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
            ["Recovers"]) { FirstSeed = 21 },
        new(
            "one replica's claim hides from a watch that it is above the chain's height",
            "src/HotStuff.Client/KeyValueWatch.cs",
            "ClientCapabilities.Of(client).Sessions",
            "ClientCapabilities.Of(null).Sessions",
            ["nodes: liars,reconfigure"],
            ["Recovers"]) { FirstSeed = 258 },
        new(
            "a subscriber above the chain's last change is not told",
            Journal,
            "if (request.After > clock.LastChange) return AnswerKind.NoSuchChange;",
            "",
            ["nodes: none"],
            ["Recovers"]) { FirstSeed = 5 },
        new(
            "a subscriber of another history is not told",
            Journal,
            "if (history == 0) return null;",
            "if (history == 0 || request.After > 0) return null;",
            ["nodes: none"],
            ["ChangesInOrder"]),
        new(
            "subscribers do not learn of a new version",
            "src/HotStuff.Typed/Versions/VersionStarter.cs",
            "if (!state.Format.IsVersionStartAChange)",
            "if (version > 0)",
            ["nodes: upgrade"],
            ["ChangesInOrder"]),
        new(
            "responses to garbage are stored",
            "src/HotStuff.Typed/Responses/StoredResponses.cs",
            "is AnswerKind.NotUnderstood or AnswerKind.Denied",
            "is AnswerKind.Denied",
            ["nodes: clients"],
            ["Bounded"]),
        new(
            "a client may run the command of a timer",
            "src/HotStuff.Typed/Machine/HandlerRunner.cs",
            "state.Version >= handler.TimerOnlySince",
            "state.Version < 0",
            ["nodes: none"],
            ["TimerFiresOnce"]) { FirstSeed = 27 },
        new(
            "a timer cannot be due at the end of time",
            "src/HotStuff.Typed/Machine/TimerQueue.cs",
            "Add(at < latest ? at : latest, command)",
            "Add(at, command)",
            ["nodes: none"],
            ["Linearizable"]) { FirstSeed = 58 },
        new(
            "commands overtake the timers that are left to a later block",
            "src/HotStuff.Typed/Machine/CommandPath.cs",
            "state.IsBusy ||",
            "state.IsMigrating ||",
            ["nodes: busy"],
            ["Linearizable"]) { FirstSeed = 38 },
        new(
            "a client acknowledges one result too many",
            "src/HotStuff.StateMachine/Execution/BatchMarks.cs",
            "(ulong)awaited + 1",
            "(ulong)awaited",
            ["nodes: busy"],
            ["KeepsResults"]) { FirstSeed = 5 },
        new(
            "replicas forget one result too many",
            "src/HotStuff.StateMachine/Execution/ClientTable.cs",
            "BatchMarks.AcknowledgedBy(batch)",
            "BatchMarks.AcknowledgedBy(batch) + 1",
            ["nodes: busy"],
            ["KeepsResults"]) { FirstSeed = 5 },
        new(
            "a subscriber misses the last part of a large change",
            "src/HotStuff.Typed/Changes/ChangeReader.cs",
            "index < change.Parts.Count;",
            "index < change.Parts.Count - 1;",
            ["nodes: none"],
            ["ChangesInOrder"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
