using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Web;

/// <summary>
/// Keeps the port available in a connection flood by evicting the longest idle connection. Health has reserved capacity, so probes succeed
/// under full load.
/// </summary>
internal sealed class HttpConnections(TimeProvider time)
{
    /// <summary>Maximum concurrent requests, excluding health.</summary>
    public const int Most = 256;

    /// <summary>Maximum connections, excluding closing ones.</summary>
    public const int MostWithHealth = Most + 64;

    private readonly ConcurrentDictionary<Connection, bool> _open = new();
    private int _busy;

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var opened = new Connection(connection, time.GetTimestamp());
        MakeRoom();
        _open[opened] = true;
        connection.Features.Set(opened);
        try
        {
            await next(connection);
        }
        finally
        {
            _open.TryRemove(opened, out _);
        }
    }

    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        var connection = context.Features.Get<Connection>();
        connection?.Work();
        var counts = context.GetEndpoint()?.Metadata.GetMetadata<Access>() != Access.Health;
        try
        {
            if (counts && Interlocked.Increment(ref _busy) > Most)
            {
                context.Response.Headers.RetryAfter = "1";
                var problem = Problems.Of(StatusCodes.Status503ServiceUnavailable, $"{Most} requests are under way, as many as may");
                await problem.ExecuteAsync(context);
                return;
            }

            await next(context);
        }
        finally
        {
            if (counts)
                Interlocked.Decrement(ref _busy);
            connection?.Rest(time.GetTimestamp());
        }
    }

    private void MakeRoom()
    {
        if (_open.Count < MostWithHealth)
            return;
        var open = _open.Select(one => one.Key).Where(one => !one.IsEnding).ToList();
        if (open.Count >= MostWithHealth)
            open.Where(one => !one.IsBusy).MinBy(one => one.Since)?.End();
    }

    /// <summary>An open connection.</summary>
    private sealed class Connection(ConnectionContext context, long since)
    {
        private long _since = since;

        private volatile bool _isBusy;
        private volatile bool _isEnding;

        public bool IsBusy => _isBusy;

        /// <summary>Whether it was evicted.</summary>
        public bool IsEnding => _isEnding;

        /// <summary>Timestamp at which it became idle.</summary>
        public long Since => Volatile.Read(ref _since);

        public void Work() => _isBusy = true;

        public void Rest(long now)
        {
            Volatile.Write(ref _since, now);
            _isBusy = false;
        }

        public void End()
        {
            _isEnding = true;
            context.Abort(new ConnectionAbortedException("it made room for another connection"));
        }
    }
}
