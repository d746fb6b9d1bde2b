using System.Net.Sockets;

namespace HotStuff.Cluster;

/// <summary>Dedicated reader threads for inbound peer connections.</summary>
internal static class ReadingThreads
{
    /// <summary>Limit per process. The pool reads further connections.</summary>
    public const int Most = 128;

    private const int StackBytes = 512 * 1024;

    private static int _count;

    /// <summary>Serves a connection. On a dedicated thread, <paramref name="serve"/> completes synchronously.</summary>
    public static void Serve(Socket socket, Func<NetworkStream, Task> serve)
    {
        if (Interlocked.Increment(ref _count) <= Most && TryStart(Run))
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
