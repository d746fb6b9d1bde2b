using System.Text;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Typed;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>One subscriber's response of server-sent events.</summary>
/// <remarks>A browser never reconnects after a status other than 200. So only permanent errors get one.</remarks>
internal sealed class EventStream(HttpContext http, StreamLimits limits, TimeProvider time, CancellationTokenSource end)
{
    // The server copies what is written, so a stalled subscriber holds only this much beyond the server's own buffer.
    private const int SliceBytes = 16 * 1024;

    // A proxy closes a silent stream: nginx after 60 s.
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    // How long the status waits for the check of the subscriber's position.
    private static readonly TimeSpan MaxCheck = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxWrite = TimeSpan.FromSeconds(60);

    public IHotStuffClient Client { get; } = http.RequestServices.GetRequiredService<TypedClient>().Client;

    public FeedJson Json { get; } = http.RequestServices.GetRequiredService<FeedJson>();

    public CallerAddress Address { get; } = http.Connection.RemoteIpAddress;

    public CancellationToken Ended { get; } = end.Token;

    public static string? PositionIn(HttpContext http, string? parameter) =>
        http.Request.Headers["Last-Event-ID"].Append(parameter).FirstOrDefault(one => one?.Length > 0);

    public static async Task ServeAsync(HttpContext http, StreamLimits limits, Func<EventStream, Task> write)
    {
        var time = http.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System;
        if (StreamAccess.Refusal(http, time) is { } refusal)
        {
            await refusal.ExecuteAsync(http);
            return;
        }

        using var expiry = new CancellationTokenSource(StreamAccess.LifetimeOf(http, time), time);
        // An open stream would delay the host's shutdown.
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping, expiry.Token);
        var stream = new EventStream(http, limits, time, end);
        try
        {
            await (limits.TryAdd(stream.Address, end) ? stream.RunAsync(write) : stream.TurnAwayAsync());
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The subscriber has left, stalled or expired, or the host is stopping. Even an empty response must let a browser reconnect.
            stream.SetHeaders();
        }
        finally
        {
            limits.Remove(stream.Address, end);
        }
    }

    /// <inheritdoc cref="StreamLimits.Hold"/>
    public void Hold(int bytes) => limits.Hold(end, bytes);

    public void Release() => limits.Release(end);

    /// <summary>Awaits a task, and writes comments meanwhile.</summary>
    public async Task KeepAliveAsync(Task task)
    {
        for (var wait = http.Response.HasStarted ? Heartbeat : MaxCheck; ; wait = Heartbeat)
        {
            await task.WaitAsync(wait, time, Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Ended.ThrowIfCancellationRequested();
            if (task.IsCompleted)
                break;
            await WriteAsync(":\n\n"u8.ToArray());
        }

        await task;
    }

    public async Task WriteAsync(ReadOnlyMemory<byte> text, ReadOnlyMemory<byte> ending = default)
    {
        SetHeaders();
        end.CancelAfter(MaxWrite);
        for (; !text.IsEmpty; text = text[Math.Min(SliceBytes, text.Length)..])
            await http.Response.Body.WriteAsync(text[..Math.Min(SliceBytes, text.Length)], Ended);
        await http.Response.Body.WriteAsync(ending, Ended);
        await http.Response.Body.FlushAsync(Ended);
        end.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private Task TurnAwayAsync() => WriteAsync(Encoding.ASCII.GetBytes($": too many streams ({limits})\nretry: 10000\n\n"));

    private async Task RunAsync(Func<EventStream, Task> write)
    {
        // The kernel would buffer megabytes for each subscriber that does not read. Once its memory for TCP is used up, it slows down
        // every connection of the machine, including those between replicas.
        if (http.Features.Get<IConnectionSocketFeature>() is { } connection)
        {
            TcpSetup.KeepLittleUnsent(connection.Socket);
            TcpSetup.Apply(connection.Socket);
        }

        try
        {
            await write(this);
        }
        catch (HotStuffException exception) when (Problems.Of<RefusalKind>(exception, _ => 409) is { } problem)
        {
            await (http.Response.HasStarted
                ? WriteAsync(Encoding.UTF8.GetBytes($"event: feed-error\ndata: {JsonSerializer.Serialize(problem.ProblemDetails)}\n\n"))
                : problem.ExecuteAsync(http));
        }
    }

    private void SetHeaders()
    {
        if (http.Response.HasStarted)
            return;
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-cache,no-store";
        // Otherwise nginx, and compression in this host, would hold events in their buffers.
        http.Response.Headers["X-Accel-Buffering"] = "no";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
    }
}
