using System.Net.Sockets;

namespace HotStuff.Cluster;

/// <summary>
/// Stream for a socket's sole reader thread. Data wakes only that thread, whereas .NET's asynchronous reads wake the socket poller and a
/// pool thread.
/// </summary>
/// <remarks>Asynchronous reads block too, so awaiting code stays on its thread.</remarks>
internal sealed class BlockingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <inheritdoc/>
    public override int Read(Span<byte> buffer)
    {
        try
        {
            // Poll first: a waiting read would go through the socket poller.
            Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
            return Socket.Receive(buffer);
        }
        catch (SocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            using var end = cancellationToken.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), Socket);
            return new ValueTask<int>(Read(buffer.Span));
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            return ValueTask.FromException<int>(exception);
        }
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
