using CsCheck;
using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>How replica and client handle epoch frames that no honest party sends.</summary>
[Trait("Run", "long")]
public sealed class EpochListenerTests
{
    public static TheoryData<string, Enum> Malformed => new()
    {
        { "a proposal longer than any epoch", ClientDisconnect.BadFrame },
        { "commands as long as a proposal", ClientDisconnect.BadFrame },
        { "a proposal that is no protobuf", ClientDisconnect.BadMessage },
        { "a replica's handovers", ClientDisconnect.BadMessage },
    };

    [Theory]
    [MemberData(nameof(Malformed))]
    public async Task A_malformed_frame_closes_only_its_connection(string what, Enum reason)
    {
        await using var cluster = await FakeCluster.StartAsync();
        var listener = cluster[0].Listener;
        using var bad = await RawClient.GreetAsync(cluster);

        await bad.SendAsync(what switch
        {
            "a proposal longer than any epoch" => Head(Frame.MaxProposalBytes + 1, FrameType.ProposeEpoch),
            "commands as long as a proposal" => Head(Frame.MaxProposalBytes, FrameType.Submit),
            "a proposal that is no protobuf" => [.. Head(3, FrameType.ProposeEpoch), 0x12, 0x7f],
            _ => RawClient.Encode(FrameType.Handovers, new Handovers()),
        });

        await Eventually.Holds(() => listener.Disconnects((ClientDisconnect)reason) == 1, "the counted reason");
        Assert.False(listener.Failed.IsCompleted);
    }

    [Fact]
    public async Task Invalid_epoch_proposals_get_a_limited_number_of_responses()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster[0].OnProposed = _ => throw new InvalidOperationException("nothing of this is an epoch");
        using var client = await RawClient.GreetAsync(cluster);
        var chain = EpochChain.Of(cluster.Genesis);
        var change = (await cluster.NextAsync(chain, [0, 1, 2, 3])).Since(Epoch.Genesis).Single().Change;
        var garbage = EpochChange.Create(new Epoch(1), new byte[1000]);
        var cases = new[]
        {
            ([], "not a valid proposal"),
            (new byte[100], "not a valid proposal"),
            (CommandBatch.Create(new ClientId(1), 1, [new byte[1]]).Encoded.ToArray(), "not a valid proposal"),
            ([.. change.Encoded.Span, 0], "not a valid proposal"),
            (EpochChange.Create(new Epoch(7), new byte[1000]).Encoded.ToArray(), "epoch 1 comes next"),
            (garbage.Encoded.ToArray(), "breaks a rule"),
        };

        for (var i = 0; i < 16; i++)
        {
            var (sent, expected) = cases[i % cases.Length];
            await client.SendAsync(FrameType.ProposeEpoch, new ProposeEpoch { Id = (ulong)i, Change = ByteString.CopyFrom(sent) });
            var (type, message) = (await client.ReceiveAsync())!.Value;
            var answer = EpochProposed.Parser.ParseFrom(message);
            Assert.Equal((FrameType.EpochProposed, (ulong)i), (type, answer.Id));
            Assert.Contains(expected, answer.Problem, StringComparison.Ordinal);
        }

        await client.SendAsync(FrameType.ProposeEpoch, new ProposeEpoch());
        Assert.Null(await client.ReceiveAsync());
        Assert.False(cluster[0].Listener.Failed.IsCompleted);
    }

    [Fact]
    public async Task Handovers_are_sent_from_any_epoch_on_that_a_client_names()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var chain = EpochChain.Of(cluster.Genesis);
        for (var epoch = 1; epoch <= 3; epoch++)
            chain = await cluster.NextAsync(chain, [0, 1, 2, 3]);
        cluster[0].Enter(chain);
        using var client = await RawClient.GreetAsync(cluster);

        foreach (var (since, count) in new[] { (0UL, 3), (2UL, 1), (3UL, 0), (ulong.MaxValue, 0) })
        {
            await client.SendAsync(FrameType.HandoversRequest, new HandoversRequest { Since = since });
            Assert.Equal(count, Handovers.Parser.ParseFrom((await client.ReceiveAsync())!.Value.Message).Encoded.Count);
        }
    }

    [Fact]
    public async Task A_modified_handover_is_rejected()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var chain = EpochChain.Of(cluster.Genesis);
        var proof = HandoverCodec.Encode((await cluster.NextAsync(chain, [0, 1, 2, 4])).Since(Epoch.Genesis).Single());
        await using var links = new LinkPool(new ClientOptions { Genesis = cluster.Genesis }, guide: null, new ClientId(1), handler: null!);

        var follower = new EpochTracker(new WitnessedEpochs(new ClientOptions { Genesis = cluster.Genesis }), links, TimeProvider.System);
        follower.NoteConnected();
        Gen.Select(Gen.Int[0, proof.Length - 1], Gen.Byte[1, 255], Gen.Int[0, 20]).Sample((place, change, cut) =>
        {
            var forged = proof[..^cut];
            forged[place % forged.Length] ^= change;
            Assert.False(follower.Take(links.Kept[0], Epoch.Genesis, Sent(forged)));
            Assert.Equal(Epoch.Genesis, links.Latest.Epoch);
        });
        Assert.True(follower.Take(links.Kept[0], Epoch.Genesis, Sent(proof)));
        Assert.Equal(new Epoch(1), links.Latest.Epoch);

        static Handovers Sent(byte[] encoded) => new() { Encoded = { ByteString.CopyFrom(encoded) } };
    }

    private static byte[] Head(int length, FrameType type)
    {
        var head = new byte[Frame.HeaderSize];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(head, length);
        head[4] = (byte)type;
        return head;
    }
}
