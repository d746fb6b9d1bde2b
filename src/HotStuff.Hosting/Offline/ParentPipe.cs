namespace HotStuff.Offline;

/// <summary>
/// Watches the pipe from the parent process. The pipe closes when the parent requests a stop or dies, so no child outlives its parent.
/// </summary>
internal static class ParentPipe
{
    /// <summary>Cancels <paramref name="stop"/> when standard input ends.</summary>
    public static void Watch(CancellationTokenSource stop) => Watch(stop.Cancel);

    /// <summary>Calls <paramref name="stop"/> when standard input ends.</summary>
    public static void Watch(Action stop)
    {
        // Needs its own thread, because even asynchronous reads of standard input block.
        new Thread(Drain) { IsBackground = true, Name = "parent pipe" }.Start();

        void Drain()
        {
            using var input = Console.OpenStandardInput();
            input.CopyTo(Stream.Null, bufferSize: 64);
            stop();
        }
    }
}
