using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// All actors of several replicas, with real signatures and in virtual time. They take a snapshot every 16 blocks and prune old blocks
/// while one replica is down.
/// </summary>
[Trait("Run", "long")]
public sealed class ComingBackTests : ClusterScenarios
{
    private const int Away = 3;

    // At this height the others have pruned the first blocks.
    private const long Forgetting = 64;

    private int _commands;

    public ComingBackTests() => Start(new ActorClusterOptions
    {
        Chain = new ChainOptions { Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 16, MaxBlockBytes = 1024, MaxCommandBytes = 768 } },
    });

    public enum Lie
    {
        /// <summary>A piece of the snapshot's contents with a bit flipped.</summary>
        Chunk,

        /// <summary>A piece of the manifest with a bit flipped.</summary>
        Manifest,

        /// <summary>A manifest that never ends.</summary>
        EndlessManifest,

        /// <summary>A checkpoint of another state.</summary>
        Checkpoint,

        /// <summary>A response that the peer does not have the data.</summary>
        Nothing,
    }

    [Fact]
    [Trait("Run", "long")]
    public void Blocks_and_snapshots_that_are_kept_do_not_grow_with_the_chain()
    {
        RunTo(height: 200, Cluster.Replicas);
        foreach (var replica in Cluster.Replicas)
        {
            var snapshots = SnapshotsOf(replica);
            Assert.True(snapshots.Count <= 3, $"{snapshots.Count} snapshots");
            Assert.True(StoreOf(replica).CommittedHeight.Number - StoreOf(replica).OldestHeight.Number <= 3 * 16, $"{StoreOf(replica).OldestHeight} to {StoreOf(replica).CommittedHeight}");
            Assert.Contains(snapshots, snapshot => snapshot.Certificate is not null);
        }

        Cluster.AdvanceUntilSameState();
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_replica_that_was_away_until_others_had_forgotten_the_blocks_comes_back_by_snapshot()
    {
        RunTo(height: 20, Cluster.Replicas);
        Silence(Away);
        RunTo(height: 120, AllBut(Away));
        Assert.All(AllBut(Away), replica => Assert.True(StoreOf(replica).OldestHeight > StoreOf(Away).CommittedHeight.Next));
        Delivered.Clear();
        Cluster.Heal();
        ComesBack();
        Assert.Contains(Delivered, message => message is { Kind: ReplicaMessageKind.Snapshot, To: Away });
        Assert.True(StoreOf(Away).OldestHeight > new Height(20));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_replica_with_an_empty_disk_joins_by_snapshot_and_is_then_as_good_as_any()
    {
        PruneWithoutAway();
        Cluster.Restart(Away);
        ComesBack();
        // Without replica 0, every quorum needs the returning replica, including those for checkpoints.
        Cluster.Kill(0);
        var before = CertifiedHeight(Away);
        RunTo(StoreOf(1).CommittedHeight.Number + 40, AllBut(0));
        Assert.True(CertifiedHeight(Away) > before);
        Cluster.AdvanceUntilSameState();
    }

    [Fact]
    public void A_replica_whose_missing_blocks_are_not_pruned_catches_up_without_a_snapshot()
    {
        RunTo(height: 40, Cluster.Replicas);
        Silence(Away);
        RunTo(height: 52, AllBut(Away));
        Delivered.Clear();
        Cluster.Heal();
        ComesBack();
        Assert.DoesNotContain(Delivered, message => message is { Kind: ReplicaMessageKind.Snapshot, To: Away });
    }

    [Theory]
    [CombinatorialLies]
    [Trait("Run", "long")]
    public void A_liar_does_not_keep_a_replica_from_coming_back(Lie lie, int liars)
    {
        PruneWithoutAway();
        // The liars are the first peers that get a request to which the lie applies.
        var lying = new HashSet<int>();
        var decoder = new WireDecoder(Cluster.World.Genesis.Committee, Cluster.World.Genesis.Limits);
        Cluster.Links.Sending = message =>
        {
            if (message.To == Away && Forged(lie, decoder.Decode(message.Frame, out _)!) is { } forged
                && (lying.Contains(message.From) || (lying.Count < liars && lying.Add(message.From))))
            {
                message.Forgery = forged;
            }
        };
        Cluster.Restart(Away);
        ComesBack();
        Assert.NotEmpty(lying);
        if (lie != Lie.Nothing)
            Assert.True(CountersOf(Away).RefusedFor(Refusal.BadCertificate) > 0);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Run", "long")]
    public void A_silent_peer_does_not_keep_a_replica_from_coming_back(int silent)
    {
        PruneWithoutAway();
        Cluster.Drop(message => message.From < silent && message is { To: Away, Kind: ReplicaMessageKind.Blocks or ReplicaMessageKind.Snapshot });
        Cluster.Restart(Away);
        ComesBack();
    }

    /// <summary>The forged replacement of a message; null if the lie does not apply to it.</summary>
    private static OutboundFrame? Forged(Lie lie, PeerMessage message) => (lie, message) switch
    {
        // Request 1 only reminds the peers to keep their snapshot, and the replica ignores its responses, like those to probes.
        (_, SnapshotResponse { Request: 1 or >= 1L << 48 }) => null,
        (Lie.Chunk, SnapshotResponse { Total: 0, Piece.IsEmpty: false } piece) => WireEncoder.Encode(piece with { Piece = Turned(piece.Piece) }),
        (Lie.Manifest, SnapshotResponse { Total: > 0 } piece) => WireEncoder.Encode(piece with { Piece = Turned(piece.Piece) }),
        (Lie.EndlessManifest, SnapshotResponse piece) when piece.Total > 0 || piece.Piece.IsEmpty => WireEncoder.Encode(piece with { Piece = new byte[1024], Total = int.MaxValue }),
        (Lie.Checkpoint, BlockResponse { Checkpoint.Value: { } truth } response) => WireEncoder.Encode(response with
        {
            Checkpoint = new Unverified<CheckpointCertificate>(truth with { Statement = truth.Statement with { Snapshot = Digest.Of("mine"u8) } }),
        }),
        (Lie.Nothing, SnapshotResponse piece) => WireEncoder.Encode(piece with { Piece = default, Total = 0 }),
        _ => null,
    };

    private static byte[] Turned(ReadOnlyMemory<byte> bytes)
    {
        var turned = bytes.ToArray();
        turned[^1] ^= 1;
        return turned;
    }

    private void PruneWithoutAway()
    {
        Cluster.Kill(Away, loseDisk: true);
        RunTo(Forgetting, AllBut(Away));
        Assert.All(AllBut(Away), replica => Assert.True(StoreOf(replica).OldestHeight > new Height(1)));
    }

    /// <summary>Writes values of 500 bytes, so that a snapshot has many pieces, until these replicas have committed a height.</summary>
    private void RunTo(long height, IEnumerable<int> replicas)
    {
        while (replicas.Min(replica => StoreOf(replica).CommittedHeight.Number) < height)
        {
            Assert.True(_commands < 1000, $"height {height} is not reached");
            Cluster.Submit(KeyValueCommand.Put([(byte)(_commands++ % 100)], new byte[500]), gateway: 1).WaitForResponse();
            // Incremental snapshots are also paced by time.
            Cluster.Advance(Ms(400));
        }
    }

    /// <summary>Checks that the returning replica catches up, and then executes one more command.</summary>
    private void ComesBack()
    {
        Cluster.AdvanceUntilSameState();
        Increment(1);
        AssertExecuted(Cluster.Replicas);
    }

    private IReadOnlyList<StoredSnapshot> SnapshotsOf(int replica) => Cluster.Find(replica).Node.Drive.Snapshots.All;

    private Height CertifiedHeight(int replica) =>
        SnapshotsOf(replica).Where(snapshot => snapshot.Certificate is not null).Max(snapshot => snapshot.Height);

    /// <summary>Each lie, told by one replica and by all but one.</summary>
    private sealed class CombinatorialLiesAttribute : Xunit.Sdk.DataAttribute
    {
        public override IEnumerable<object[]> GetData(System.Reflection.MethodInfo testMethod) =>
            from lie in Enum.GetValues<Lie>() from liars in new[] { 1, 2 } select new object[] { lie, liars };
    }
}
