namespace HotStuff.CommandLine;

/// <summary>Watches the pipe from the parent. It closes when the parent requests a stop or dies, so no child outlives it.</summary>
internal static class ParentPipe
{
    /// <summary>Cancels <paramref name="stop"/> when standard input ends.</summary>
    public static void Watch(CancellationTokenSource stop)
    {
        // Needs its own thread, because even asynchronous reads of standard input block.
        var thread = new Thread(() =>
        {
            Span<byte> buffer = stackalloc byte[64];
            using var input = Console.OpenStandardInput();
            while (input.Read(buffer) > 0)
            {
                // Only end of input matters.
            }

            stop.Cancel();
        })
        {
            IsBackground = true,
            Name = "parent pipe",
        };
        thread.Start();
    }
}
