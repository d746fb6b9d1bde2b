using System.Net.Sockets;

namespace HotStuff.Network;

/// <summary>Dedicated reader threads for inbound peer connections.</summary>
internal static class ReadingThreads
{
    /// <summary>Limit per process. The pool reads further connections.</summary>
    public const int MaxThreads = 128;

    private const int StackBytes = 512 * 1024;

    private static int _count;

    /// <summary>Serves a connection. On a dedicated thread, <paramref name="serve"/> completes synchronously.</summary>
    public static void Serve(Socket socket, Func<NetworkStream, Task> serve)
    {
        if (Interlocked.Increment(ref _count) <= MaxThreads && TryStart(Run))
            return;
        Interlocked.Decrement(ref _count);
        _ = serve(new NetworkStream(socket, ownsSocket: true));

        void Run()
        {
            try
            {
                serve(new BlockingStream(socket)).GetAwaiter().GetResult();
            }
            finally
            {
                Interlocked.Decrement(ref _count);
            }
        }
    }

    /// <summary>False at the system's thread limit.</summary>
    private static bool TryStart(ThreadStart run)
    {
        try
        {
            new Thread(run, StackBytes) { IsBackground = true, Name = "peer" }.Start();
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }
}

/// <summary>
/// Stream for a socket's sole reader thread. Data wakes only that thread, whereas .NET's asynchronous reads wake the socket poller and a
/// pool thread.
/// </summary>
/// <remarks>Asynchronous reads block too, so awaiting code stays on its thread.</remarks>
internal sealed class BlockingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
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

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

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

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
