using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Valid and invalid receipts.</summary>
[Trait("Run", "long")]
public sealed class ReceiptTests
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    [Fact]
    public async Task A_receipt_is_verifiable_with_only_the_genesis_file()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Apply = _ => "ok"u8.ToArray());
        await using var client = await cluster.ConnectToAllAsync();

        var own = await client.SubmitWithReceiptAsync(Command).Soon();
        var proven = Receipt.Read(own.Receipt.ToJson()).Verify(cluster.Genesis, out var problem);

        Assert.Empty(problem);
        Assert.Equal((Text(Command), "ok"), (Text(proven!.Command), Text(proven.Result)));
        Assert.Equal((new Height(7), Epoch.Genesis), (proven.Height, proven.Epoch));
        Assert.Equal((client.ClientId, 1), (proven.Client, proven.Sequence));
        Assert.Equal((3, cluster[0].Origin.Time, null), (proven.Signers.Count, proven.Time, proven.Member));
    }

    [Theory]
    [InlineData(5, 2)]
    [InlineData(Latest.Format, 3)]
    public async Task A_receipt_needs_no_more_replicas_than_a_commit(int format, int signers)
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits with { TypedFormat = format });
        await using var client = await cluster.ConnectToAllAsync();
        cluster[0].Replies = false;

        var proven = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt.Verify(cluster.Genesis, out _)!;

        Assert.Equal((signers, format == 5), (proven.Signers.Count, proven.Time is null));
    }

    [Theory]
    [InlineData("time")]
    [InlineData("member")]
    [InlineData("view")]
    public async Task A_replica_that_signs_the_true_result_with_a_false_origin_is_in_no_receipt(string lie)
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        var (wanted, batch) = await SubmitUnansweredAsync(cluster, client);
        var origin = cluster[0].Origin;
        origin = lie == "time" ? origin with { Time = origin.Time.AddDays(-1) } : lie == "member" ? origin with { Member = Digest.Of([]) } : origin;

        var view = lie == "view" ? Origin.MaxView.Next : default;
        cluster[0].Reply(client.ClientId, Results.Of(batch, command => command, cluster[0].Height, origin: origin).For(batch, view));
        await Eventually.Holds(() => client.Statistics is var seen && seen.RepliesCounted + seen.BadSignatures == 1, "the lie");
        cluster.Replicas[1..].ForEach(replica => replica.Execute(batch));

        Assert.Equal([1, 2, 3], (await wanted.Soon()).Receipt.Verify(cluster.Genesis, out _)!.Signers.Select(signer => signer.Index));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_read_that_its_signers_have_forgotten_fails_only_if_another_replica_has_missed_it(bool isMissed)
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        var (wanted, batch) = await SubmitUnansweredAsync(cluster, client);
        var forgotten = Results.Of(batch, CommandStatus.ResultForgotten);

        cluster[0].Execute(batch);
        cluster[1].Execute(batch);
        if (isMissed)
            cluster[2].Reply(client.ClientId, forgotten);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == (isMissed ? 3 : 2), "the first replies");
        cluster[0].Reply(client.ClientId, forgotten);
        cluster[1].Reply(client.ClientId, forgotten);

        if (isMissed)
        {
            Assert.Equal(ClientFailure.ResultForgotten, (await Assert.ThrowsAsync<HotStuffClientException>(() => wanted.Soon())).Reason);
            return;
        }

        await Eventually.Holds(() => client.Statistics.RepliesCounted == 4, "the replies to a retry");
        cluster[2].Execute(batch);
        Assert.Equal(3, (await wanted.Soon()).Signers.Count);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_command_whose_receipt_has_timed_out_leaves_the_window()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await cluster.ConnectToAllAsync(options =>
            options with { MaxOutstanding = 1, OverallTimeout = TimeSpan.FromSeconds(1), ResendAfter = TimeSpan.FromMilliseconds(50) });
        (cluster[0].Replies, cluster[1].Replies) = (false, false);

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitWithReceiptAsync(Command).Soon());

        Assert.Equal(ClientFailure.TimedOut, failure.Reason);
        Assert.Equal(CommandStatus.Executed, (await client.SubmitAsync(Command).AsTask().Soon()).Status);
    }

    [Fact]
    public async Task Other_commands_in_flight_do_not_appear_in_a_receipt()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();

        var others = Enumerable.Range(0, 5).Select(_ => client.SubmitAsync("secret"u8.ToArray()).AsTask()).ToList();
        var proven = await client.SubmitWithReceiptAsync(Command).Soon();
        others.AddRange(Enumerable.Range(0, 5).Select(_ => client.SubmitAsync("secret"u8.ToArray()).AsTask()));
        await Task.WhenAll(others).Soon();

        Assert.NotNull(proven.Receipt.Verify(cluster.Genesis, out _));
        Assert.DoesNotContain(Convert.ToHexStringLower("secret"u8), Text(proven.Receipt.ToJson()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receipt_also_holds_when_the_replicas_signed_other_results_together_with_it()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();
        var batches = new List<CommandBatch>();
        var both = new TaskCompletionSource();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            lock (batches)
            {
                batches.Add(batch);
                if (batches.Count == 2)
                    both.SetResult();
            }
        });
        var first = client.SubmitAsync("secret"u8.ToArray()).AsTask();
        await Eventually.Holds(() => batches.Count == 1, "the first command");
        var wanted = client.SubmitWithReceiptAsync(Command);
        await both.Task.Soon();

        foreach (var replica in cluster.Replicas)
            replica.Reply(client.ClientId, [.. batches.Select(batch => Results.Of(batch, command => command, new Height(3)))]);

        var proven = await wanted.Soon();
        await first.Soon();
        Assert.Equal(new Height(3), Receipt.Read(proven.Receipt.ToJson()).Verify(cluster.Genesis, out _)?.Height);
        Assert.DoesNotContain(Convert.ToHexStringLower("secret"u8), Text(proven.Receipt.ToJson()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receipt_of_a_later_epoch_includes_the_earlier_handovers()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 4], renewed: [1]);
        cluster.Replicas.ForEach(replica => replica.Enter(next));
        await using var client = await cluster.ConnectAsync();

        var json = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt.ToJson();

        Assert.Equal(1, Receipt.Read(json).Verify(cluster.Genesis, out _)?.Epoch.Number);
        Refused(cluster.Genesis, Changed(json, file => file["handovers"]!.AsArray().Clear()), "contains 0 end-of-epoch certificates");
        Refused(cluster.Genesis, Changed(json, file => (file["epoch"], file["handovers"]) = (0, new JsonArray())), "did not sign this");

        // The handover is signed by the replicas of another chain, and for that chain.
        await using var liars = await FakeCluster.StartAsync(isSigned: true);
        var forged = (await liars.NextAsync(EpochChain.Of(liars.Genesis), [0, 1, 2, 3])).Since(Epoch.Genesis).Single();
        var forgery = Changed(json, file => file["handovers"] = new JsonArray(Convert.ToHexStringLower(HandoverCodec.Encode(forged))));
        Refused(cluster.Genesis, forgery, "the end of epoch 0 is not signed by a quorum");
    }

    [Fact]
    public async Task Signatures_of_two_epochs_make_no_receipt_together()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();
        var (submitted, batch) = await SubmitUnansweredAsync(cluster, client);
        cluster[0].Execute(batch);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 1, "a signature in epoch 0");

        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        foreach (var replica in cluster.Replicas.Skip(1))
        {
            replica.OnSubmitted = (_, again) => replica.Execute(again);
            replica.Enter(next);
        }

        var proven = (await submitted.Soon()).Receipt.Verify(cluster.Genesis, out var problem);
        Assert.Empty(problem);
        Assert.Equal(1, proven!.Epoch.Number);
        Assert.Equal([1, 2, 3], proven.Signers.Select(signer => signer.Index));
    }

    [Fact]
    public async Task A_modified_receipt_fails_verification()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var other = await FakeCluster.StartAsync(isSigned: true);
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 4]);
        await using var client = await cluster.ConnectToAllAsync();
        var proven = await client.SubmitWithReceiptAsync(Command).Soon();
        var json = proven.Receipt.ToJson();
        var silent = cluster.Genesis.Committee.Validators.Except(proven.Signers).First();

        Refused(other.Genesis, json, "it belongs to chain");
        Refused(cluster.Genesis, Changed(json, file => file["command"] = Hex("put a 2")), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["result"] = Hex("put a 2")), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["height"] = 8), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["sequence"] = 2), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["client"] = new string('0', 32)), "did not sign this");
        var digest = new string('0', 64);
        Refused(cluster.Genesis, Changed(json, file => SignatureOf(file, 0)["before"] = new JsonArray(digest)), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => SignatureOf(file, 0)["signature"] = new string('0', 128)), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["signatures"]!.AsArray().RemoveAt(1)), "2 replicas signed; 3 are needed");
        Refused(cluster.Genesis, Changed(json, file => file["signatures"]![1] = SignatureOf(file, 0).DeepClone()), "appears twice");
        Refused(cluster.Genesis, Changed(json, file => SignatureOf(file, 1)["replica"] = 4), "r4 is not a validator of epoch 0");
        Refused(cluster.Genesis, Changed(json, file => SignatureOf(file, 1)["replica"] = silent.Index), $"{silent} did not sign this");

        // The same replicas belong to epoch 1, and signed nothing there.
        var later = Convert.ToHexStringLower(HandoverCodec.Encode(next.Since(Epoch.Genesis).Single()));
        var inNext = Changed(json, file => (file["epoch"], file["handovers"]) = (1, new JsonArray(later)));
        Refused(cluster.Genesis, inNext, "did not sign this");
    }

    [Theory]
    [InlineData("proves", "value", "allowed: command")]
    [InlineData("version", 2, "allowed: 1")]
    [InlineData("command", "0", "hexadecimal")]
    [InlineData("handovers", "00", "a list")]
    [InlineData("more", 1, "not a known key")]
    public void A_file_that_is_no_receipt_is_refused_in_one_line(string key, object value, string expected)
    {
        var file = new JsonObject
        {
            ["version"] = 1,
            ["proves"] = "command",
            ["chainId"] = new string('0', 64),
            ["epoch"] = 0,
            ["height"] = 1,
            ["client"] = new string('0', 32),
            ["sequence"] = 1,
            ["command"] = "",
            ["result"] = "",
            ["signatures"] = new JsonArray(),
            ["handovers"] = new JsonArray(),
        };
        Receipt.Read(Encoding.UTF8.GetBytes(file.ToJsonString()));
        file[key] = JsonValue.Create(value);

        var problem = Assert.Throws<ConfigurationProblemException>(() => Receipt.Read(Encoding.UTF8.GetBytes(file.ToJsonString())));

        Assert.Contains(expected, problem.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', problem.Message);
    }

    [Fact]
    public Task A_damaged_receipt_file_is_rejected_without_an_unexpected_exception() => DamageAsync(times: 300);

    [Fact]
    [Trait("Run", "long")]
    public Task Many_randomly_damaged_receipt_files_are_rejected() => DamageAsync(times: 2000);

    private static async Task DamageAsync(int times)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        cluster.Replicas.ForEach(replica => replica.Enter(next));
        await using var client = await cluster.ConnectAsync();
        var json = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt.ToJson();
        var dice = new Random(1);

        for (var i = 0; i < times; i++)
        {
            var damaged = json.ToArray();
            var at = dice.Next(damaged.Length);
            damaged[at] = dice.Next(2) == 0 ? (byte)dice.Next(256) : (byte)"0123456789abcdef"[dice.Next(16)];
            try
            {
                // A receipt that still verifies must be unchanged: the damage hit white space or changed nothing.
                if (Receipt.Read(damaged).Verify(cluster.Genesis, out _) is { } proven)
                    Assert.Equal(json, proven.Receipt.ToJson());
            }
            catch (ConfigurationProblemException problem)
            {
                Assert.DoesNotContain('\n', problem.Message);
            }
        }
    }

    [Fact]
    public async Task A_replica_that_lies_is_in_no_receipt_and_prevents_none()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();
        var (wanted, batch) = await SubmitUnansweredAsync(cluster, client);
        var honest = Results.Of(batch, command => command, new Height(3));

        // A batch that never existed, with the right result in it: it counts as a result, but could not be verified in a receipt.
        cluster[0].Reply(client.ClientId, BatchResults.TryRead(
            client.ClientId, 1, 2, (byte[])[0, 7, .. Command, 0, 0], honest.Execution)!);
        cluster[0].Reply(client.ClientId, Results.Of(batch, _ => "no"u8.ToArray(), new Height(3)));
        cluster[1].Reply(client.ClientId, honest);
        cluster[2].Reply(client.ClientId, honest);
        await Eventually.Holds(() => client.Statistics.RepliesCounted >= 4, "the replies");
        Assert.False(wanted.IsCompleted);
        cluster[3].Reply(client.ClientId, honest);

        var proven = await wanted.Soon();
        Assert.Equal([1, 2, 3], proven.Signers.Select(signer => signer.Index));
        Assert.NotNull(proven.Receipt.Verify(cluster.Genesis, out _));
    }

    [Fact]
    public async Task Where_clients_do_not_sign_there_are_no_receipts()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: false);
        await using var client = await cluster.ConnectAsync();
        await using IHotStuffClient alone = new InMemoryClient(new KeyValueStore());

        foreach (var one in new[] { client, alone })
        {
            var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => one.SubmitWithReceiptAsync(Command).Soon());
            Assert.Equal(ClientFailure.NoProof, failure.Reason);
        }

        Assert.All(cluster.Replicas, replica => Assert.Empty(replica.Received));
    }

    private static async Task<(Task<ProvenCommand> Wanted, CommandBatch Batch)> SubmitUnansweredAsync(FakeCluster cluster, HotStuffClient client)
    {
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        var wanted = client.SubmitWithReceiptAsync(Command);
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 1, "the command");
        return (wanted, cluster.Replicas.SelectMany(replica => replica.Received).Single());
    }

    private static void Refused(Genesis genesis, byte[] json, string expected)
    {
        Assert.Null(Receipt.Read(json).Verify(genesis, out var problem));
        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    private static byte[] Changed(byte[] json, Action<JsonNode> change)
    {
        var file = JsonNode.Parse(json)!;
        change(file);
        return Encoding.UTF8.GetBytes(file.ToJsonString());
    }

    private static JsonNode SignatureOf(JsonNode file, int position) => file["signatures"]![position]!;

    private static string Hex(string text) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text));

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
