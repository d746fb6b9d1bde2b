using System.Buffers.Binary;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Network;

namespace HotStuff.NodeSimulation;

/// <summary>One end of a connection between replicas that has no node behind it. It stays open, and discards what it reads.</summary>
internal sealed class IdleLink(SimulatedStream stream)
{
    public async Task HoldAsync(ReplicaAddress own)
    {
        Write(AkkaFrameWriter.Associate(AkkaAddressOf(own), uid: 1).Span);
        try
        {
            for (var buffer = new byte[4096]; await stream.ReadAsync(buffer) > 0;)
                Write(AkkaFrameWriter.Heartbeat.Span);
        }
        catch (IOException)
        {
            // The replica has closed the connection, or died.
        }

        await stream.DisposeAsync();
    }

    public void Send(ReplicaAddress to, OutboundFrame frame)
    {
        var envelope = new AkkaFrameWriter($"{PeerGate.PathOf(AkkaAddressOf(to))}/user/{PeerGateSetup.EntryActor}");
        Write(envelope.Message(frame.Manifest, frame.Bytes).Span);
    }

    private static Address AkkaAddressOf(ReplicaAddress address) => new("tcp", "hotstuff", address.Host, address.Ports.Consensus);

    private void Write(ReadOnlySpan<byte> content)
    {
        var frame = new byte[FrameTap.PrefixSize + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        content.CopyTo(frame.AsSpan(FrameTap.PrefixSize));
        stream.Send(frame);
    }
}
