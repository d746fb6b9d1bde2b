using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Receipts of commands that are in flight together.</summary>
[Trait("Run", "long")]
public sealed class ReceiptsUnderLoadTests
{
    private static readonly Height At = new(3);

    [Theory]
    [InlineData(3, 1)]
    [InlineData(2, 100)]
    [InlineData(Latest.Format, 1)]
    public async Task Receipts_stay_small_and_share_a_batch_where_every_replica_can_prove_it(int format, int expectedBatches)
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits with { TypedFormat = format });
        await using var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 100 });
        var (wanted, batches) = await SubmitTogetherAsync(cluster, client, 100);

        cluster.Replicas.ForEach(replica => replica.Reply(client.ClientId, [.. batches.Select(batch => Echoed(batch).For(batch))]));

        Assert.Equal(expectedBatches, batches.Count);
        Assert.All(await Task.WhenAll(wanted).Soon(), (proven, i) =>
        {
            var json = proven.Receipt.ToJson();
            Assert.InRange(json.Length, 1, 2200);
            Assert.Equal([(byte)i], Receipt.Read(json).Verify(cluster.Genesis, out _)!.Result.ToArray());
        });
    }

    [Fact]
    public async Task A_replica_that_falsifies_one_result_or_signs_no_tree_spoils_no_receipt()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 3 });
        var (wanted, batches) = await SubmitTogetherAsync(cluster, client, 3);
        var (batch, counted) = (batches.Single(), client.Statistics.RepliesCounted);

        cluster[1].Reply(client.ClientId, Echoed(batch));
        cluster[1].Reply(client.ClientId, Results.Of(batch, command => command.Span[0] == 2 ? "no"u8.ToArray() : command, At).For(batch));
        await Eventually.Holds(() => client.Statistics.RepliesCounted == counted + 2, "the faulty replies");
        cluster[0].Reply(client.ClientId, Echoed(batch).For(batch));
        cluster[2].Reply(client.ClientId, Echoed(batch).For(batch));
        var first = await wanted[0].Soon();
        cluster[3].Reply(client.ClientId, Echoed(batch).For(batch));
        var last = await wanted[2].Soon();

        Assert.Equal([0, 1, 2], Receipt.Read(first.Receipt.ToJson()).Verify(cluster.Genesis, out _)!.Signers.Select(signer => signer.Index));
        Assert.Equal([0, 2, 3], Receipt.Read(last.Receipt.ToJson()).Verify(cluster.Genesis, out _)!.Signers.Select(signer => signer.Index));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task A_replica_cannot_inflate_a_receipt(int format)
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits with { TypedFormat = format });
        await using var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 1 });
        var (wanted, batches) = await SubmitTogetherAsync(cluster, client, 1);
        var counted = client.Statistics.RepliesCounted;

        cluster[0].Reply(client.ClientId, [.. Enumerable.Repeat(Echoed(batches[0]), 100)]);
        await Eventually.Holds(() => client.Statistics.RepliesCounted > counted, "the long reply");
        cluster.Replicas[1..].ForEach(replica => replica.Reply(client.ClientId, Echoed(batches[0])));

        Assert.DoesNotContain(cluster[0].Replica, (await wanted[0].Soon()).Signers);
    }

    [Fact]
    public async Task A_modified_receipt_of_a_shared_batch_fails_verification()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 3 });
        var (wanted, batches) = await SubmitTogetherAsync(cluster, client, 3);
        cluster.Execute(batches.Single());
        var json = (await wanted[0].Soon()).Receipt.ToJson();
        Action<JsonNode>[] changes =
        [
            file => file["command"] = "01",
            file => file["result"] = "01",
            file => file["height"] = 1,
            file => file["sequence"] = 1,
            file => file["batch"]!["position"] = 1,
            file => file["batch"]!["count"] = 4,
            file => file["batch"]!["salt"] = new string('0', 64),
            file => file["batch"]!["path"]!.AsArray().RemoveAt(0),
            file => file.AsObject().Remove("batch"),
        ];

        Assert.All(changes, change =>
        {
            var file = JsonNode.Parse(json)!;
            change(file);
            Assert.Null(Receipt.Read(Encoding.UTF8.GetBytes(file.ToJsonString())).Verify(cluster.Genesis, out _));
        });
    }

    [Fact]
    public void Guessing_all_commands_and_results_does_not_reproduce_a_path()
    {
        using var real = ClientSigner.Create(default, Height.Genesis);
        using var guesser = ClientSigner.Create(default, Height.Genesis);
        var (tree, guessed) = (TreeOf(PutAndGet(real, 1)), TreeOf(PutAndGet(guesser, 1)));

        Assert.NotEqual(tree.PathOf(1).Single(), guessed.PathOf(1).Single());
        Assert.NotEqual(tree.PlaceOf(1).Salt, tree.PlaceOf(2).Salt);

        static ReceiptTree TreeOf(CommandBatch batch) => new(batch, Echoed(batch));
    }

    [Fact]
    public void Resending_a_batch_under_other_numbers_pairs_no_command_with_the_result_of_another()
    {
        using var signer = ClientSigner.Create(default, Height.Genesis);
        var (table, store) = (new ClientTable(ChainOptions.Default.Limits with { SignedCommands = true }), new KeyValueStore());
        var (batch, shifted) = (PutAndGet(signer, 1), PutAndGet(signer, 2));
        var other = CommandBatch.Create(default, signer, 1, batch.ValidUntil, ["x"u8.ToArray(), "y"u8.ToArray()]);

        Assert.Same(batch, table.Execute(batch, store, At).MarkedBatch);
        Assert.Null(table.Execute(shifted, store, At).MarkedBatch);
        Assert.Null(table.Find(shifted)!.MarkedBatch);
        Assert.Null(table.Find(other)!.MarkedBatch);
        Assert.Same(batch, table.Find(batch)!.MarkedBatch);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(Latest.Format, true)]
    public void A_replica_that_has_only_a_snapshot_signs_the_same_time_and_member_for_a_retry(int format, bool hasOrigin)
    {
        using var signer = ClientSigner.Create(default, Height.Genesis);
        var (limits, batch) = (ChainOptions.Default.Limits with { TypedFormat = format }, PutAndGet(signer, 1));
        var (table, snapshot, time) = (new ClientTable(limits), new ArrayBufferWriter<byte>(), DateTimeOffset.UnixEpoch.AddYears(60));
        var grant = ClientGrant.Create(
            default, Digest.Of([]).ToArray(), new byte[32], "a", ClientRights.Write, "", time, _ => new Signature(new byte[64]));
        table.Admit(batch.Client, grant);
        table.Execute(batch, new KeyValueStore(), new CommandContext { Height = At, Time = time });
        table.Snapshot(snapshot);

        var reader = new CanonicalReader(snapshot.WrittenSpan);
        var restored = ClientTable.TryRead(ref reader, limits, limits.ClientWindow, new ClientTableCounters())!;

        Assert.All([table, restored], one => Assert.Equal(hasOrigin ? new Origin(time, Digest.Of([])) : null, one.Find(batch)!.Execution!.Value.Origin));
    }

    [Fact]
    public async Task A_batch_that_is_signed_again_still_asks_for_receipts()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync(options => options with { ResendAfter = TimeSpan.FromMilliseconds(50) });
        await client.SubmitAsync(new byte[1]).AsTask().Soon();
        cluster.Replicas.ForEach(replica => replica.Height = new Height(5 * ClientIdentity.Lifetime));

        var proven = await client.SubmitWithReceiptAsync(new byte[1]).Soon();

        var received = cluster.Replicas.SelectMany(replica => replica.Received);
        Assert.All(received, batch => Assert.Equal(batch.FirstSequence == proven.Sequence, BatchMarks.In(batch.ValidUntil).WantsReceipts));
    }

    private static BatchResults Echoed(CommandBatch batch) => Results.Of(batch, command => command, At);

    private static CommandBatch PutAndGet(ClientSigner signer, long first) =>
        CommandBatch.Create(default, signer, first, BatchMarks.Behind(first, true).ValidUntil(100), ["put"u8.ToArray(), "get"u8.ToArray()]);

    /// <summary>Queues commands behind a full window, so that they leave together. The replicas do not answer them.</summary>
    private static async Task<(List<Task<ProvenCommand>> Wanted, List<CommandBatch> Batches)> SubmitTogetherAsync(
        FakeCluster cluster, HotStuffClient client, int window)
    {
        var received = cluster.Replicas.SelectMany(replica => replica.Received).OrderBy(batch => batch.FirstSequence);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await client.SubmitManyAsync(Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[1], window).ToArray(), new Ignoring(), 0);
        var wanted = await Task.Run(() => Enumerable.Range(0, window).Select(i => client.SubmitWithReceiptAsync(new[] { (byte)i })).ToList());
        await Eventually.Holds(received.Any, "the first batch");
        cluster[0].Execute(received.First());
        cluster[1].Execute(received.First());
        await Eventually.Holds(() => received.Sum(batch => batch.Count) == 2 * window, "the commands with receipts");
        return (wanted, [.. received.Skip(1)]);
    }

    private sealed class Ignoring : IResultSink
    {
        public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
        {
        }
    }
}
