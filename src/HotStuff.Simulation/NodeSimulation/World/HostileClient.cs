using System.Net.Sockets;
using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Attacks a replica's client port with one tactic, until the honest clients have been served. Its commands change nothing that they can
/// see. It reads only the replica's welcome, and discards or ignores the rest.
/// </summary>
internal sealed class HostileClient(
    NodeWorld world, SimulatedProcess process, Stream connection, FrameConnection frames, ReplicaId replica, Dice dice)
{
    private static readonly (string Name, int PauseMs, Func<HostileClient, Task> Step)[] Tactics =
    [
        ("floods", 400, client => client.FloodAsync()),
        ("signs one batch again and again", 60, client => client.SignAgainAsync()),
        ("signs conflicting and invalid batches", 300, client => client.ConflictAsync()),
        ("opens many sessions", 500, client => client.ChurnAsync()),
        ("asks and never reads", 200, client => client.AskAsync()),
        ("sends garbage", 200, client => client.GarbageAsync()),
        ("holds idle connections", 1000, client => client.IdleAsync()),
    ];

    private ByteString _nonce = ByteString.Empty;
    private ClientSigner _session = null!;
    private long _sequence = 1;

    private ChainId Chain => world.Genesis.ChainId;

    private Height Later => new(world.Chain.Height.Number + 100_000);

    public static void Start(NodeWorld world, Dice dice, string? tacticName = null)
    {
        var process = world.NewProcess("attacker");
        var tactic = tacticName is null ? dice.Pick(Tactics) : Tactics.Single(known => known.Name == tacticName);
        var reads = !tactic.Name.Contains("never reads", StringComparison.Ordinal);
        // A small window fills at once, but few runs would last until the replica gives up on the reader.
        if (!reads && world.Plan.Window <= 4096)
            world.Await("a replica's read timeout", process, () => ProlongAsync(world, process, seconds: 45));
        foreach (var target in dice.Some(dice.Between(1, Math.Min(2, world.Plan.Replicas)), world.Plan.Replicas))
        {
            world.Note($"a client attacks r{target}: it {tactic.Name}");
            world.Launch(process, async () =>
            {
                while (!world.IsServed)
                {
                    await AttackAsync(new ReplicaId(target));
                    await process.Delay(TimeSpan.FromMilliseconds(500));
                }
            });
        }

        async Task AttackAsync(ReplicaId target)
        {
            try
            {
                var address = world.Nodes[target.Index].Address;
                var connection = await process.ConnectAsync(address.Host, address.Ports.Client, CancellationToken.None);
                await using var frames = new FrameConnection(connection);
                var client = new HostileClient(world, process, connection, frames, target, dice);
                await client.GreetAsync(reads);
                while (!world.IsServed)
                {
                    await tactic.Step(client);
                    await process.Delay(TimeSpan.FromMilliseconds(dice.Below(tactic.PauseMs)));
                }
            }
            catch (Exception exception) when (exception is IOException or SocketException)
            {
                // The replica is down, or has closed the connection.
            }
        }
    }

    private static async Task ProlongAsync(NodeWorld world, SimulatedProcess process, int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            await process.Delay(TimeSpan.FromSeconds(1));
            world.ExtendDeadline();
        }
    }

    private async Task GreetAsync(bool reads)
    {
        _nonce = (await frames.GreetAsync(world.Genesis, client: null, process, CancellationToken.None)).Nonce;
        await OpenSessionAsync();
        if (reads)
            _ = DiscardAsync();
    }

    private async Task DiscardAsync()
    {
        var buffer = new byte[1024];
        try
        {
            while (await connection.ReadAsync(buffer) > 0)
                continue;
        }
        catch (IOException)
        {
            // The next write notices.
        }
    }

    private async Task OpenSessionAsync()
    {
        _session = ClientSigner.Create(Chain, world.Chain.Height, process.RandomBytes(32), world.Operator.Current.Limits);
        _sequence = 1;
        await SendAsync(FrameType.OpenSession, HandshakeMessages.OpenSession(Chain, replica, _session, _nonce));
    }

    private async Task FloodAsync()
    {
        for (var batches = dice.Between(1, 8); batches > 0; batches--)
            await SubmitNextAsync(commands: 16, bytes: dice.Pick([8, 400]));
    }

    private async Task SignAgainAsync()
    {
        if (_sequence == 1)
            await FloodAsync();
        await SubmitAsync(_sequence, new Height(Later.Number + (long)world.Agenda.Now.TotalMilliseconds), [KeyValueCommand.Noop([])]);
    }

    private async Task ConflictAsync()
    {
        var first = Math.Max(1, _sequence + dice.Pick([0, 0, -1, -5, 3, 100_000]));
        await SubmitAsync(first, dice.Chance(200) ? Height.Genesis : Later, Commands(dice.Pick([1, 2, 300]), dice.Pick([0, 8])));
        await SubmitNextAsync(commands: 1, bytes: dice.Pick([8, 8, 8, 5000]));
    }

    private async Task ChurnAsync()
    {
        for (var sessions = 0; sessions < 8; sessions++)
        {
            await OpenSessionAsync();
            await SubmitNextAsync(commands: 1, bytes: 8);
        }
    }

    private async Task AskAsync()
    {
        for (var id = 1ul; id <= 20; id++)
        {
            await SendAsync(FrameType.QueryRequest, new QueryRequest
            {
                Id = id,
                Query = ByteString.CopyFrom(dice.Chance(500) ? KeyValueCommand.ScanPrefix([], limit: 100) : process.RandomBytes(12)),
                LeastHeight = dice.Pick<ulong>([0, (ulong)world.Chain.Height.Number + 5, ulong.MaxValue]),
                Checkpoints = dice.Pick([0u, 0u, 9u]),
                LatestNonce = id % 3 == 0 ? _nonce : ByteString.Empty,
            });
        }

        await SendAsync(
            FrameType.StatusRequest, new StatusRequest { IncludeDigest = true, IncludeEvidence = true, IncludePendingEpoch = true });
        await SendAsync(FrameType.HandoversRequest, new HandoversRequest());
    }

    private async Task GarbageAsync()
    {
        var junk = ByteString.CopyFrom(process.RandomBytes(dice.Pick([0, 3, 200])));
        await (dice.Below(5) switch
        {
            0 => connection.WriteAsync(junk.Memory),
            1 => SendAsync(FrameType.ProposeEpoch, new ProposeEpoch { Change = junk }),
            2 => SendAsync(FrameType.AddressNotices, new AddressNotices { Encoded = { junk } }),
            3 => SendAsync(FrameType.Submit, new Submit { Batch = junk }),
            _ => SendAsync(dice.Pick(Enum.GetValues<FrameType>()), new Refused { Text = "junk" }),
        });
    }

    private async Task IdleAsync()
    {
        var address = world.Nodes[replica.Index].Address;
        for (var connections = 0; connections < 12; connections++)
            _ = await process.ConnectAsync(address.Host, address.Ports.Client, CancellationToken.None);
    }

    private ReadOnlyMemory<byte>[] Commands(int count, int bytes) =>
        [.. Enumerable.Range(0, count).Select(_ => (ReadOnlyMemory<byte>)world.Workload.Garbage(process.RandomBytes(bytes), process))];

    private ValueTask SubmitNextAsync(int commands, int bytes)
    {
        _sequence += commands;
        return SubmitAsync(_sequence - commands, Later, Commands(commands, bytes));
    }

    private ValueTask SubmitAsync(long first, Height validUntil, ReadOnlyMemory<byte>[] commands)
    {
        var batch = CommandBatch.Create(Chain, _session, first, validUntil, commands);
        if (world.Plan.HasAuthorities && world.Nodes[replica.Index].Process is { } gateway)
            world.Chain.Strangers.Sent(batch, gateway);
        return SendAsync(FrameType.Submit, new Submit { Batch = ByteString.CopyFrom(batch.Encoded.Span) });
    }

    private ValueTask SendAsync(FrameType type, IMessage message) => frames.SendAsync(type, message, CancellationToken.None);
}
