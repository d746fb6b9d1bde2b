using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedStateProofTests() : StateProofTests(isSigned: true)
{
    [Fact]
    public async Task A_proof_denied_by_replicas_that_are_behind_the_client_is_requested_again()
    {
        await using var cluster = await StartAsync(("b", "1"));
        await using var client = await cluster.ConnectToAllAsync();
        await client.SubmitAsync(Bytes("x")).AsTask().Soon();
        cluster.Replicas.ForEach(replica => replica.DeniesProofAt = Height.Genesis);

        var proven = await client.ReadWithProofAsync(Bytes("b")).Soon();

        Assert.Equal("1", Text(proven.Value!.Value));
    }
}

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedStateProofTests() : StateProofTests(isSigned: false);

/// <summary>Proofs of a key's value at a checkpoint.</summary>
public abstract class StateProofTests(bool isSigned)
{
    private static readonly (string, string)[] Entries = [("b", "1"), ("d", ""), ("f", "3"), ("h", "4"), ("j", "5")];

    [Theory]
    [InlineData("b", "1")]
    [InlineData("d", "")]
    [InlineData("j", "5")]
    [InlineData("a", null)]
    [InlineData("e", null)]
    [InlineData("k", null)]
    public async Task The_presence_or_absence_of_a_value_is_verifiable_with_only_the_genesis_file(string key, string? value)
    {
        await using var cluster = await StartAsync(Entries);
        await using var client = await cluster.ConnectToAllAsync();

        var own = await client.ReadWithProofAsync(Bytes(key)).Soon();
        var proven = StateProof.Read(own.Proof.ToJson()).Verify(cluster.Genesis, out var problem);

        Assert.Empty(problem);
        Assert.Equal((key, value), (Text(proven!.Key), proven.Value is { } shown ? Text(shown) : null));
        Assert.Equal((new Height(9), Epoch.Genesis, 2), (proven.Height, proven.Epoch, proven.Signers.Count));
    }

    [Fact]
    public async Task Where_nothing_is_stored_every_key_is_proven_to_have_no_value()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();

        var own = await client.ReadWithProofAsync(Bytes("a")).Soon();

        Assert.Null(StateProof.Read(own.Proof.ToJson()).Verify(cluster.Genesis, out _)!.Value);
    }

    [Fact]
    public async Task A_modified_proof_fails_verification()
    {
        await using var cluster = await StartAsync(Entries);
        await using var client = await cluster.ConnectToAllAsync();
        var json = (await client.ReadWithProofAsync(Bytes("f")).Soon()).Proof.ToJson();

        Refused(KeyGenerator.Create("other", 4).Genesis, json, "it belongs to chain");
        Refused(cluster.Genesis, Changed(json, file => file["key"] = Hex("h")), "the entry belongs to a different key");
        var renamed = Changed(json, file => (file["key"], EntryOf(file, 0)["key"]) = (Hex("h"), Hex("h")));
        Refused(cluster.Genesis, renamed, "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["entries"]![0]!["value"] = Hex("4")), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["entries"]![0]!["path"]![1] = new string('0', 64)), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["entries"]![0]!["path"]!.AsArray().RemoveAt(0)), "does not lead to the root");
        Refused(cluster.Genesis, Changed(json, file => file["entries"]![0]!["position"] = 3), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["height"] = 10), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["block"] = new string('1', 64)), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["count"] = 6), "did not sign this");
        Refused(cluster.Genesis, Changed(json, file => file["signatures"]!.AsArray().RemoveAt(0)), "1 replicas signed; 2 are needed");
        Refused(cluster.Genesis, Changed(json, file => file["signatures"]![1] = file["signatures"]![0]!.DeepClone()), "appears twice");
        Refused(cluster.Genesis, Changed(json, file => file["signatures"]![1]!["replica"] = 5), "r5 is not a validator of epoch 0");
    }

    [Fact]
    public async Task Only_the_entries_adjacent_to_a_key_prove_its_absence()
    {
        await using var cluster = await StartAsync(Entries);
        await using var client = await cluster.ConnectToAllAsync();
        var between = (await client.ReadWithProofAsync(Bytes("e")).Soon()).Proof.ToJson();
        var first = (await client.ReadWithProofAsync(Bytes("a")).Soon()).Proof.ToJson();
        var last = EntryOf(JsonNode.Parse((await client.ReadWithProofAsync(Bytes("k")).Soon()).Proof.ToJson())!, 0);

        // The entries are genuine and signed by all, but they do not prove that key f has no value.
        Refused(cluster.Genesis, Changed(between, file => file["key"] = Hex("f")), "not its neighbours");
        Refused(cluster.Genesis, Changed(between, file => file["key"] = Hex("d")), "not its neighbours");
        var apart = Changed(between, file => (file["key"], file["entries"]![1]) = (Hex("h"), last.DeepClone()));
        Refused(cluster.Genesis, apart, "not its neighbours");
        Refused(cluster.Genesis, Changed(between, file => file["entries"]!.AsArray().RemoveAt(0)), "not its neighbours");
        Refused(cluster.Genesis, Changed(between, file => file["entries"]!.AsArray().RemoveAt(1)), "not its neighbours");
        Refused(cluster.Genesis, Changed(between, file => file["entries"]!.AsArray().Clear()), "not its neighbours");
        Refused(cluster.Genesis, Changed(first, file => file["key"] = Hex("c")), "not its neighbours");
        Refused(cluster.Genesis, Changed(first, file => (file["count"], file["entries"]) = (0, new JsonArray())), "did not sign this");
    }

    [Fact]
    public async Task Replicas_that_are_at_different_checkpoints_prove_the_last_that_they_have_in_common()
    {
        await using var cluster = await StartAsync(Entries);
        var chain = cluster.Genesis.ChainId;
        var old = new TestCheckpoint(chain, 9, ("a", "1"));
        var common = new TestCheckpoint(chain, 19, ("a", "2"));
        var latest = new TestCheckpoint(chain, 29, ("a", "3"));
        cluster[0].OnProof = cluster[3].OnProof = null;
        cluster[1].OnProof = (key, sign) => new KeyProofs { Proofs = { common.Prove(key, sign), old.Prove(key, sign) } };
        cluster[2].OnProof = (key, sign) => new KeyProofs { Proofs = { latest.Prove(key, sign), common.Prove(key, sign) } };
        await using var client = await cluster.ConnectToAllAsync(options => options with { ResendAfter = TimeSpan.FromMilliseconds(50) });

        var proven = await client.ReadWithProofAsync(Bytes("a")).Soon();

        Assert.Equal((19, "2"), (proven.Height.Number, Text(proven.Value!.Value)));
        Assert.Equal([1, 2], proven.Signers.Select(signer => signer.Index));
    }

    [Fact]
    public async Task A_signature_of_another_epoch_does_not_count()
    {
        await using var cluster = await StartAsync(Entries);
        var checkpoint = new TestCheckpoint(cluster.Genesis.ChainId, 9, Entries);
        cluster[0].OnProof = (key, sign) => new KeyProofs { Proofs = { checkpoint.Prove(key, sign, Epoch.Genesis.Next) } };
        cluster[3].OnProof = (_, _) => new KeyProofs();
        await using var client = await cluster.ConnectToAllAsync();

        var proven = await client.ReadWithProofAsync(Bytes("b")).Soon();

        Assert.Equal([1, 2], proven.Signers.Select(signer => signer.Index));
        Assert.NotNull(proven.Proof.Verify(cluster.Genesis, out _));
    }

    [Fact]
    public async Task A_replica_that_lies_proves_nothing_alone()
    {
        await using var cluster = await StartAsync(Entries);
        var forged = new TestCheckpoint(cluster.Genesis.ChainId, 9, ("b", "2"));
        cluster[1].OnProof = null;
        cluster[2].OnProof = null;
        using var hasLied = new ManualResetEventSlim();
        cluster[0].Lies = true;

        // The liar replies first and repeats its lie, which must not count as a second vote.
        cluster[0].OnProof = (key, sign) =>
        {
            var lie = forged.Prove(key, sign);
            hasLied.Set();
            return new KeyProofs { Proofs = { lie, lie } };
        };
        var honest = cluster[3].OnProof!;
        cluster[3].OnProof = (key, sign) =>
        {
            hasLied.Wait(Eventually.Deadline);
            return honest(key, sign);
        };
        await using var client = await cluster.ConnectToAllAsync(options => options with { ResendAfter = TimeSpan.FromMilliseconds(50) });
        var wanted = client.ReadWithProofAsync(Bytes("b"));
        await Eventually.Holds(() => hasLied.IsSet, "the lie");
        Assert.False(wanted.IsCompleted);

        cluster[2].OnProof = honest;

        var proven = await wanted.Soon();
        Assert.Equal("1", Text(proven.Value!.Value));
        Assert.Equal([2, 3], proven.Signers.Select(signer => signer.Index));
    }

    [Theory]
    [InlineData(1, ClientFailure.NoCheckpoint, "no checkpoint yet")]
    [InlineData(2, ClientFailure.NoProof, "does not support proofs of values")]
    public async Task A_proof_request_fails_at_once_if_a_quorum_cannot_serve_it(int lack, ClientFailure reason, string expected)
    {
        await using var cluster = await StartAsync(Entries);
        foreach (var replica in cluster.Replicas.Take(3))
            replica.OnProof = (_, _) => new KeyProofs { Lack = (KeyProofs.Types.Lack)lack };
        await using var client = await cluster.ConnectToAllAsync();

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.ReadWithProofAsync(Bytes("b")).Soon());

        Assert.Equal(reason, failure.Reason);
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Four replicas that have taken a checkpoint at height 9.</summary>
    private protected async Task<FakeCluster> StartAsync(params (string, string)[] entries)
    {
        var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var checkpoint = new TestCheckpoint(cluster.Genesis.ChainId, 9, entries);
        cluster.Replicas.ForEach(replica => replica.OnProof = (key, sign) => new KeyProofs { Proofs = { checkpoint.Prove(key, sign) } });
        return cluster;
    }

    private static void Refused(Genesis genesis, byte[] json, string expected)
    {
        Assert.Null(StateProof.Read(json).Verify(genesis, out var problem));
        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    private static byte[] Changed(byte[] json, Action<JsonNode> change)
    {
        var file = JsonNode.Parse(json)!;
        change(file);
        return Encoding.UTF8.GetBytes(file.ToJsonString());
    }

    private static JsonNode EntryOf(JsonNode file, int position) => file["entries"]![position]!;

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Hex(string text) => Convert.ToHexStringLower(Bytes(text));

    protected static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
