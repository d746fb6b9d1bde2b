using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using DotNetty.Buffers;
using DotNetty.Transport.Channels;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>Gives a DotNetty connection the priorities of a <see cref="PeerSendQueue"/>. Thread-safe.</summary>
/// <remarks>
/// Akka.Remote's endpoint and the channel have one unbounded queue each. So low-priority frames wait here, and the endpoint gets the next
/// fragment only when the channel has written the last.
/// </remarks>
internal sealed class DotNettySender
{
    private readonly IChannel _channel;
    private readonly TimeProvider _time;
    private readonly PeerSendQueue _deferred;
    private volatile IActorRef? _recipient;
    private TaskCompletionSource? _reachedChannel;
    private long _emptyAt;

    public DotNettySender(IChannel channel, long maxBytes, TransportCounters counters, CatchUpClock catchUp, TimeProvider time)
    {
        (_channel, _time) = (channel, time);
        // Without a limit on pieces, each write consists of whole frames.
        _deferred = new((int)Math.Min(maxBytes, int.MaxValue), pieceBytes: int.MaxValue, counters, catchUp, time)
        {
            AcceptsOneOversized = true,
            CountsSent = false,
        };
        _ = _deferred.RunAsync((frames, _) => TellAsync(frames), CancellationToken.None);
    }

    /// <summary>The bytes that the channel has not written. Akka.Remote neither limits nor reports them.</summary>
    public long BufferedBytes => _channel.Unsafe.OutboundBuffer?.TotalPendingWriteBytes() ?? 0;

    public SendBacklog Backlog
    {
        get
        {
            var (deferred, buffered) = (_deferred.Backlog, BufferedBytes);
            var age = buffered > 0 ? _time.GetElapsedTime(Volatile.Read(ref _emptyAt)) : TimeSpan.Zero;
            return new(deferred.Bytes + buffered, age > deferred.Age ? age : deferred.Age, buffered > 0 && _deferred.QueuedBytes == 0);
        }
    }

    /// <inheritdoc cref="PeerSendQueue.MaxResponseBytes"/>
    public int MaxResponseBytes => _deferred.MaxResponseBytes;

    /// <inheritdoc cref="PeerSendQueue.SendLater"/>
    public void SendLater(IActorRef recipient, AkkaFrameWriter envelope, OutboundFrame frame, Urgency urgency, ObserverNodes? among)
    {
        _recipient = recipient;
        if (_deferred.UnsentInKernel is null && DotNettySocket.SocketOf(_channel) is { } socket)
            _deferred.UnsentInKernel = new KernelSendBuffer(socket).Unsent;
        _deferred.SendLater(envelope, frame, urgency, among);
    }

    /// <summary>Call it before the endpoint writes a message to the channel.</summary>
    public void NoteWriting()
    {
        if (BufferedBytes == 0)
            Volatile.Write(ref _emptyAt, _time.GetTimestamp());
    }

    /// <summary>Call it afterwards. Any message counts, so a fragment that the endpoint has dropped stops nothing.</summary>
    public void NoteWritten() => Interlocked.Exchange(ref _reachedChannel, null)?.SetResult();

    public void Close() => _deferred.Drop();

    private async ValueTask TellAsync(ReadOnlyMemory<byte> frames)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _reachedChannel, reached);
        while (!frames.IsEmpty)
        {
            var end = SocketConnection.HeaderSize + BinaryPrimitives.ReadInt32LittleEndian(frames.Span);
            var frame = AkkaFrame.TryParse(frames[SocketConnection.HeaderSize..end])!.Value;
            _recipient!.Tell(new OutboundFrame(Encoding.UTF8.GetString(frame.Manifest.Span), frame.Payload.ToArray()), ActorRefs.NoSender);
            frames = frames[end..];
        }

        await reached.Task;
        // An empty write below the framing completes after all earlier ones. If it fails, the channel closes by itself.
        if (_channel.Pipeline.FirstContext() is { } lowest)
        {
            await lowest.WriteAndFlushAsync(Unpooled.Empty)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
    }
}
