using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Web;

/// <summary>
/// Server-sent events of the live page: <c>frame</c> for every replica's frames, <c>node</c> every second, and <c>blocks</c> twice per
/// second if changed. Slow readers miss frames.
/// </summary>
internal sealed class LiveFeed(IOperatedNode node, NodeObserver observer, TimeProvider time, CancellationToken stopping)
{
    public const int MaxWatchers = 16;

    private const int BeatsPerSecond = 2;
    private const int BeatsPerHeartbeat = 10 * BeatsPerSecond;

    // Writing more frames in a row would delay the periodic events.
    private const int MaxFramesAtOnce = 64;

    private int _watchers;

    public int Watchers => Volatile.Read(ref _watchers);

    public async Task ServeAsync(HttpContext context)
    {
        if (Interlocked.Increment(ref _watchers) > MaxWatchers)
        {
            Interlocked.Decrement(ref _watchers);
            await Problems.Of(StatusCodes.Status503ServiceUnavailable, $"too many watchers (limit {MaxWatchers})")
                .ExecuteAsync(context);
            return;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            context.Response.ContentType = "text/event-stream";
            // Keep proxies from buffering events.
            context.Response.Headers["X-Accel-Buffering"] = "no";
            await WatchAsync(context.Response.BodyWriter, ending);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The watcher left, or the server is stopping.
        }
        finally
        {
            Interlocked.Decrement(ref _watchers);
        }
    }

    private async Task WatchAsync(PipeWriter output, CancellationTokenSource ending)
    {
        await using var frames = node.Feed.WatchAsync(ending.Token).GetAsyncEnumerator(ending.Token);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / BeatsPerSecond), time);
        var beats = new Beats(node, observer, output);
        var frame = frames.MoveNextAsync().AsTask();
        try
        {
            await beats.NextAsync();
            var beat = timer.WaitForNextTickAsync(ending.Token).AsTask();
            while (true)
            {
                await output.FlushAsync(ending.Token);
                await Task.WhenAny(frame, beat);
                for (var i = 0; i < MaxFramesAtOnce && frame.IsCompleted && await frame; i++)
                {
                    Write(output, "frame"u8, frames.Current, WebJson.Default.FeedFrame);
                    frame = frames.MoveNextAsync().AsTask();
                }

                if (beat.IsCompleted && await beat)
                {
                    await beats.NextAsync();
                    beat = timer.WaitForNextTickAsync(ending.Token).AsTask();
                }
            }
        }
        finally
        {
            // Cancel the pending read of the next frame and wait for it, because an iterator cannot be disposed while it runs.
            await ending.CancelAsync();
            await ((Task)frame).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void Write<T>(PipeWriter output, ReadOnlySpan<byte> name, T value, JsonTypeInfo<T> type)
    {
        output.Write("event: "u8);
        output.Write(name);
        output.Write("\ndata: "u8);
        using (var json = new Utf8JsonWriter((IBufferWriter<byte>)output))
            JsonSerializer.Serialize(json, value, type);
        output.Write("\n\n"u8);
    }

    /// <summary>One watcher's periodic events.</summary>
    private sealed class Beats(IOperatedNode node, NodeObserver observer, PipeWriter output)
    {
        private long _count;
        private IReadOnlyList<BlockDescription> _blocks = [];

        public async Task NextAsync()
        {
            if (_count % BeatsPerHeartbeat == 0)
                output.Write(": here\n\n"u8);
            if (_count % BeatsPerSecond == 0 && await observer.LookAsync() is { Report: not null } health)
                Write(output, "node"u8, new NodeDescription(node, health), WebJson.Default.NodeDescription);
            if (observer.Blocks() is var blocks && !blocks.SequenceEqual(_blocks))
            {
                _blocks = blocks;
                Write(
                    output, "blocks"u8, (IReadOnlyList<BlockView>)[.. blocks.Select(BlockView.Of)], WebJson.Default.IReadOnlyListBlockView);
            }

            _count++;
        }
    }
}
