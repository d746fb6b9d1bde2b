using System.Text;
using HotStuff.Cluster;
using HotStuff.Network;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Loses, repeats, delays or alters single messages between replicas. TCP never does, but full queues and mailboxes, reconnects and
/// Byzantine senders have the same effect.
/// </summary>
internal sealed class PeerTraffic
{
    /// <summary>Returns true if it has dealt with the message, which then is not sent as usual.</summary>
    public delegate bool Rule(PeerMessageInFlight message);

    public List<Rule> Rules { get; } = [];

    public void Watch(SimulatedStream stream, Machine to) => stream.Tap = new FrameTap(isLittleEndian: true, frame =>
    {
        if (Rules.Count > 0 && AkkaFrame.TryParse(frame.AsMemory(FrameTap.PrefixSize)) is { Kind: AkkaFrameKind.Message } parsed
            && Encoding.UTF8.GetString(parsed.Manifest.Span) is var manifest and not Manifests.Fragment)
        {
            var message = new PeerMessageInFlight(stream, to, manifest, frame, parsed.Payload);
            if (Rules.Exists(rule => rule(message)))
                return;
        }

        stream.Send(frame);
    }).Write;
}

/// <summary>A message that a replica has written. <paramref name="Frame"/> includes its envelope.</summary>
internal sealed record PeerMessageInFlight(SimulatedStream Stream, Machine To, string Manifest, byte[] Frame, ReadOnlyMemory<byte> Payload)
{
    public Machine From => Stream.Owner.Machine;

    public int PayloadBytes => Payload.Length;

    public InboundFrame Received => new(Manifest, Payload);

    public void SendAfter(TimeSpan delay) => From.Agenda.Schedule(delay, () => Stream.Send(Frame));
}
