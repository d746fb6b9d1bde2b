using System.Threading.Channels;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Simulates latency for measurements, with order kept and unlimited bandwidth. Thread-safe.</summary>
/// <remarks>Delays round up to milliseconds. An empty line accepts a frame of any size.</remarks>
internal sealed class DelayLine(TimeSpan delay, int maxBytes, TimeProvider time, Func<byte[], bool> send)
{
    private readonly Channel<(long Added, byte[] Frame)> _held =
        Channel.CreateUnbounded<(long, byte[])>(new UnboundedChannelOptions { SingleReader = true });

    private long _bytes;

    /// <summary>Never blocks.</summary>
    public Sent TryAdd(byte[] frame)
    {
        var size = SocketConnection.HeaderSize + frame.Length;
        var held = Interlocked.Add(ref _bytes, size);
        var fits = held <= maxBytes || held == size;
        if (fits && _held.Writer.TryWrite((time.GetTimestamp(), frame)))
            return Sent.Taken;
        Interlocked.Add(ref _bytes, -size);
        return fits ? Sent.Ended : Sent.QueueFull;
    }

    public async Task RunAsync()
    {
        await foreach (var (added, frame) in _held.Reader.ReadAllAsync())
        {
            var left = delay - time.GetElapsedTime(added);
            if (left > TimeSpan.Zero)
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), time);
            Interlocked.Add(ref _bytes, -SocketConnection.HeaderSize - frame.Length);
            if (!send(frame))
                End();
        }
    }

    /// <summary>Stops accepting frames; held frames are still delivered.</summary>
    public void End() => _held.Writer.TryComplete();
}
