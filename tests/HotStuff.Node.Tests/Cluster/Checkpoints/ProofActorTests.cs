using System.Buffers;
using Akka.Actor;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>The state proofs that a replica gives for its latest checkpoints.</summary>
public sealed class ProofActorTests : ActorTests
{
    private static readonly TestValidators Validators = TestValidators.Four;
    private readonly IReadOnlyList<Block> _blocks = Validators.Blocks(40);
    private readonly MemoryStore _store = new(Validators.Genesis.ChainId);
    private readonly KeyValueStore _entries = new();
    private readonly ReplicatedState _state;

    public ProofActorTests() => _state = new ReplicatedState(_entries, Validators.Genesis.Limits);

    [Fact]
    public void Proofs_are_signed_again_when_the_signer_is_back()
    {
        var actor = Start(_entries);
        var present = new CurrentEpoch(EpochConfiguration.Of(Validators.Genesis), new MessageVerifier(Validators.Genesis), new Absent());
        actor.Tell(present);
        Take(10);
        Ask(actor);
        Assert.Empty(Ask(actor).Proofs.Single().Signature);

        actor.Tell(present with { Signer = Validators.Signers[0] });

        Assert.NotEmpty(Ask(actor).Proofs.Single().Signature);
    }

    [Fact]
    public void Proofs_cover_the_last_two_checkpoints_newest_first()
    {
        var actor = Start(_entries);
        Assert.Equal(KeyProofs.Types.Lack.Checkpoint, Ask(actor).Lack);
        Take(10);
        Take(20);
        Take(30);

        // A checkpoint is loaded on demand, so the first request gets no proof.
        Assert.Empty(Ask(actor).Proofs);
        Assert.Equal([30], Heights(Ask(actor)));
        Assert.Equal([30], Heights(Ask(actor)));
        Assert.Equal([30], Heights(Ask(actor, checkpoints: 2)));
        var proofs = Ask(actor, checkpoints: 2);

        Assert.Equal([30, 20], Heights(proofs));
        Assert.Equal(["30", "20"], proofs.Proofs.Select(proof => proof.Entries.Single().Value.ToStringUtf8()));
        Assert.Equal([100U, 100U], proofs.Proofs.Select(proof => proof.Count));

        // Checkpoints that were pruned from the disk get no more proofs.
        _store.Snapshots.Prune(new Height(30));
        Assert.Equal([30], Heights(Ask(actor)));
    }

    [Fact]
    [Trait("Run", "long")]
    public void Replicas_sign_in_the_current_epoch()
    {
        var actor = Start(_entries);
        Take(10);
        Ask(actor);
        Assert.Equal(0UL, Ask(actor).Proofs.Single().Epoch);
        var signer = Validators.Signers[0];
        var next = NextEpoch.Draft(EpochConfiguration.Of(Validators.Genesis)).Configuration;

        actor.Tell(new CurrentEpoch(next, new MessageVerifier(Validators.Genesis), signer));

        var proof = Ask(actor).Proofs.Single();
        var read = KeyProofValues.Read(next.ChainId, signer.Replica, "height"u8.ToArray(), proof)!;
        Assert.Equal(1UL, proof.Epoch);
        Assert.True(next.Identities.Verify(signer.Replica, read.FindStatement(out _)!, read.Signatures[0].Signature));
    }

    [Fact]
    public void A_state_machine_without_entries_proves_nothing()
    {
        Take(10);

        Assert.Equal(KeyProofs.Types.Lack.Entries, Ask(Start(null)).Lack);
    }

    [Fact]
    public void A_state_machine_that_throws_proves_nothing_and_the_replica_continues()
    {
        var actor = Start(new Throwing());
        Take(10);

        Ask(actor);

        Assert.Equal(KeyProofs.Types.Lack.Entries, Ask(actor).Lack);
        Assert.Equal(KeyProofs.Types.Lack.Entries, Ask(actor, checkpoints: 2).Lack);
        // The failure may be due to a single unreadable entry, so a later checkpoint is tried again.
        Take(20);
        Assert.Equal(KeyProofs.Types.Lack.Nothing, Ask(actor).Lack);
    }

    private static IEnumerable<int> Heights(KeyProofs proofs) => proofs.Proofs.Select(proof => (int)proof.Height);

    private IActorRef Start(IProvableState? state) => Sys.ActorOf(ProofActor.Props(new ProofActor.Setup(
        state, Validators.Genesis.ChainId, Epoch.Genesis, Validators.Signers[0], _store.Snapshots, _ => Validators.Genesis.Limits,
        Setups.EmptyState(TestValidators.Four.Genesis))));

    private KeyProofs Ask(IActorRef actor, int checkpoints = 1)
    {
        actor.Tell(new AskProofs(this, 7, "height"u8.ToArray(), checkpoints), TestActor);
        var answer = ExpectMsg<QueryAnswered>();
        Assert.Equal((this, 7), (answer.Asker, answer.Id));
        return KeyProofs.Parser.ParseFrom(answer.Result.Span);
    }

    /// <summary>Executes up to a height, which is stored in the entry "height", and takes a snapshot.</summary>
    private void Take(int height)
    {
        while (_state.Height.Number < height)
            _state.Execute(_blocks[(int)_state.Height.Number]);
        for (var i = 0; i < 99; i++)
            _entries.Apply(KeyValueCommand.Put([(byte)i], [1]), new ArrayBufferWriter<byte>());
        _entries.Apply(KeyValueCommand.Put("height"u8, System.Text.Encoding.UTF8.GetBytes($"{height}")), new ArrayBufferWriter<byte>());
        var snapshot = new ArrayBufferWriter<byte>();
        _state.Snapshot(snapshot);
        var contents = new ReadOnlySequence<byte>(snapshot.WrittenMemory.ToArray());
        _store.Snapshots.Write(SnapshotManifest.Of(_blocks[height - 1], contents, 1024), contents);
    }

    private sealed class Absent : IReplicaSigner
    {
        public ReplicaId Replica => default;

        public Signature Sign(ReadOnlySpan<byte> statement) => Signature.None;

        public Signature SignShare(ReadOnlySpan<byte> statement) => Signature.None;
    }

    private sealed class Throwing : IProvableState
    {
        public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole) => new List<SnapshotEntry>(int.MaxValue);
    }
}
