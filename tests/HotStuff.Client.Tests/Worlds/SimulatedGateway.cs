using System.Buffers;
using System.IO.Pipelines;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Client.Tests.Worlds;

/// <summary>The client port of a simulated replica: real <see cref="ClientConnection"/>s, and a stand-in for the gateway actor.</summary>
internal sealed class SimulatedGateway(ClientWorld world, SimulatedReplica replica) : IClientHandler
{
    private static readonly PipeOptions Inline = new(null, PipeScheduler.Inline, PipeScheduler.Inline, useSynchronizationContext: false);

    private readonly Dictionary<ClientConnection, Pipe> _open = [];
    private readonly ClientSignatures _signatures =
        new(world.Epochs.SignerOf(replica), world.Verifier, new ClientKeys(), () => replica.State.Height);

    public bool IsCutOff { get; set; }

    private Epoch Epoch => replica.Epoch.Committee.Epoch;

    /// <summary>Opens a connection with a latency of its own, and returns the client's end.</summary>
    public Stream Accept()
    {
        if (IsCutOff || !replica.IsUp)
            throw new IOException("unreachable");
        var options = new ClientListenerOptions
        {
            Committee = world.Genesis.Committee,
            Replica = replica.Id,
            Limits = world.Genesis.Limits,
            Signatures = _signatures,
            TimeProvider = world.Time,
            Epochs = new ClientEpochs(() => world.Epochs.Chain.Find(Epoch)!, () => world.Epochs.Chain.UpTo(Epoch), _ => null),
        };
        var (traffic, pipe, latency) = (new Traffic(), new Pipe(Inline), TimeSpan.FromMilliseconds(world.Dice.Between(1, 30)));
        var unlimited = new SharedCredit(int.MaxValue);
        var connection = new ClientConnection(
            null, options, this, false, traffic, unlimited, unlimited, new(options.MaxOverheadRate), () => { });
        _open.Add(connection, pipe);
        _ = connection.WriteAsync(End(Stream.Null, bytes => pipe.Writer.AsStream().Write(bytes)), CancellationToken.None);
        return End(pipe.Reader.AsStream(), bytes =>
        {
            var frames = new ReadOnlySequence<byte>(bytes);
            if (connection.HandleAll(ref frames) is { } reason)
                Assert.Fail($"{replica.Id} disconnects an honest client: {reason}");
        });

        Duplex End(Stream incoming, Action<byte[]> arrive) => new(incoming, bytes => world.Time.Schedule(latency, () =>
        {
            if (_open.ContainsKey(connection))
                arrive(bytes);
        }));
    }

    /// <summary>Breaks all connections. Frames in flight are lost.</summary>
    public void Break()
    {
        foreach (var pipe in _open.Values)
            world.Time.Schedule(TimeSpan.Zero, () => pipe.Writer.Complete());
        _open.Clear();
    }

    public void Executed(IReadOnlyList<SegmentResults> results)
    {
        _signatures.Renew(world.Epochs.SignerOf(replica), world.Verifier);
        foreach (var connection in _open.Keys.Where(connection => connection.ClientId != default))
        {
            connection.TellEpoch(Epoch);
            if (results.Where(result => result.Client == connection.ClientId).ToList() is not { Count: > 0 } batch)
                continue;
            var statement = SignedBytes.Reply(world.Genesis.ChainId, Epoch, replica.Id, batch[0].Client, SegmentResults.ReceiptsOf(batch));
            connection.TrySendResults(batch, Epoch, _signatures.Signer.Sign(statement), next: null);
        }
    }

    public void Connected(ClientConnection connection) => connection.TellEpoch(Epoch);

    public void Submitted(ClientConnection connection, CommandSegment segment)
    {
        connection.Release(segment);
        if (replica.State.FindResults(segment) is { } known)
        {
            Executed([known]);
            return;
        }

        // The connection has verified the real signature. Simulated replicas expect a simulated one.
        var (bytes, signer) = (segment.Encoded.ToArray(), new ModelSession(segment.Client, segment.Proof!.Value.SessionKey));
        CommandSegment.Sign(bytes, world.Genesis.ChainId, signer, segment.FirstSequence, segment.Count, segment.ValidUntil);
        ReadOnlyMemory<byte> encoded = bytes;
        world.Submit(replica, CommandSegment.TryRead(ref encoded, int.MaxValue)!);
    }

    public void Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query) =>
        connection.TrySendQueryReply(id, replica.State.Height, Query(query.Span));

    public ReadOnlyMemory<byte> Query(ReadOnlySpan<byte> query)
    {
        var result = new ArrayBufferWriter<byte>();
        replica.State.Query(query, result);
        return result.WrittenMemory;
    }

    public void StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence) =>
        connection.TrySendStatus(id, new NodeStatus
        {
            Replica = replica.Id,
            Epoch = Epoch,
            View = replica.View,
            Leader = default,
            Committed = replica.State.Height,
            Executed = replica.State.Height,
        });

    public void Disconnected(ClientConnection connection, ClientDisconnect reason)
    {
    }

    private sealed record ModelSession(ClientId Client, ReadOnlyMemory<byte> PublicKey) : IClientSigner
    {
        public Signature Sign(ReadOnlySpan<byte> statement) => new(ModelClientSigner.SignatureOf(PublicKey.Span, statement));
    }

    private sealed class Duplex(Stream incoming, Action<byte[]> send) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            incoming.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            send(buffer.ToArray());
            return default;
        }
    }
}
