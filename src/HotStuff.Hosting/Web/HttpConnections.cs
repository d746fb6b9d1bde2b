using HotStuff.Client;
using HotStuff.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Web;

/// <summary>
/// Keeps the port available in a connection flood by evicting the longest idle connection. The health endpoints have reserved capacity, so
/// probes succeed under full load.
/// </summary>
internal sealed class HttpConnections(TimeProvider time)
{
    /// <summary>Maximum concurrent requests, excluding health checks.</summary>
    public const int MaxRequests = 256;

    /// <summary>Maximum connections, excluding closing ones.</summary>
    public const int MaxConnections = MaxRequests + 64;

    private readonly ConnectionLimit<Connection> _open = new(MaxConnections, one => !one.IsBusy, one => one.Abort())
    {
        Rank = one => one.IdleSince,
    };

    private int _busy;

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (connection.Features.Get<IConnectionSocketFeature>() is { } accepted)
            TcpSetup.Apply(accepted.Socket);
        var opened = new Connection(connection, time.GetTimestamp());
        _open.TryMakeRoom();
        _open.Add(opened);
        connection.Features.Set(opened);
        try
        {
            await next(connection);
        }
        finally
        {
            _open.Remove(opened);
        }
    }

    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        var connection = context.Features.Get<Connection>();
        connection?.BeginRequest();
        var counts = context.GetEndpoint()?.Metadata.GetMetadata<Access>() != Access.Health;
        try
        {
            if (counts && Interlocked.Increment(ref _busy) > MaxRequests)
            {
                context.Response.Headers.RetryAfter = "1";
                var problem = CommandProblems.Of(
                    StatusCodes.Status503ServiceUnavailable,
                    nameof(ClientFailure.Overloaded),
                    $"too many concurrent requests (limit {MaxRequests})");
                await problem.ExecuteAsync(context);
                return;
            }

            await next(context);
        }
        finally
        {
            if (counts)
                Interlocked.Decrement(ref _busy);
            connection?.EndRequest(time.GetTimestamp());
        }
    }

    private sealed class Connection(ConnectionContext context, long idleSince)
    {
        private long _idleSince = idleSince;
        private volatile bool _isBusy;

        public bool IsBusy => _isBusy;

        public long IdleSince => Volatile.Read(ref _idleSince);

        public void BeginRequest() => _isBusy = true;

        public void EndRequest(long now)
        {
            Volatile.Write(ref _idleSince, now);
            _isBusy = false;
        }

        public void Abort() => context.Abort(new ConnectionAbortedException("closed to make room for another connection"));
    }
}
