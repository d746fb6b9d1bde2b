using System.Net;
using System.Net.Sockets;

namespace HotStuff;

/// <summary>Opens TCP connections. Attempts at a host's addresses overlap (RFC 8305), so a silent one does not hide the others.</summary>
internal static class TcpDialer
{
    /// <summary>How long an attempt runs before the next one starts beside it.</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    // Another member controls how many addresses its name has.
    private const int MaxAddresses = 32;

    /// <exception cref="SocketException">The host name is unknown, or all of its addresses have failed.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = await HostAddresses.ResolveAsync(host, cancellation).ConfigureAwait(false);
        var connecting = addresses is [var only]
            ? ConnectAsync(only, port, cancellation)
            : RaceAsync(addresses, (address, lost) => ConnectAsync(address, port, lost), TimeProvider.System, cancellation);
        return await connecting.ConfigureAwait(false);
    }

    /// <summary>Why a connection or an attempt failed or timed out, in one line.</summary>
    public static string WhyNot(Exception failure) =>
        failure is (OperationCanceledException and not LookupPendingException) or TimeoutException
            ? "no answer"
            : failure.Message.ReplaceLineEndings(" ");

    /// <summary>Returns the first connection that succeeds, and cancels or closes all others.</summary>
    public static async Task<T> RaceAsync<T>(
        IPAddress[] addresses, Func<IPAddress, CancellationToken, Task<T>> connect, TimeProvider time, CancellationToken cancellation)
        where T : IDisposable
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var waiting = new Queue<IPAddress>(AlternateFamilies(addresses).Take(MaxAddresses));
        var attempts = new List<Task<T>>();
        SocketException? failure = null;
        try
        {
            while (waiting.Count + attempts.Count > 0)
            {
                cancellation.ThrowIfCancellationRequested();
                var delay = Task.Delay(waiting.Count > 1 ? AttemptDelay : Timeout.InfiniteTimeSpan, time, race.Token);
                if (waiting.TryDequeue(out var address))
                    attempts.Add(connect(address, race.Token));
                if (await Task.WhenAny(attempts.Append(delay)).ConfigureAwait(false) is not Task<T> ended)
                    continue;
                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException exception)
                {
                    // A refusal says more than the lack of a route for the other family.
                    failure = failure is { SocketErrorCode: SocketError.ConnectionRefused } ? failure : exception;
                }
            }

            throw failure!;
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(attempts.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var late in attempts.Where(attempt => attempt.IsCompletedSuccessfully))
                (await late.ConfigureAwait(false)).Dispose();
        }
    }

    private static IEnumerable<IPAddress> AlternateFamilies(IPAddress[] addresses) => addresses
        .GroupBy(address => address.AddressFamily)
        .SelectMany(family => family.Index())
        .OrderBy(ranked => ranked.Index)
        .Select(ranked => ranked.Item);

    private static async Task<Socket> ConnectAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            TcpSetup.BeforeConnect(socket, address);
            await socket.ConnectAsync(address, port, cancellation).ConfigureAwait(false);
            TcpSetup.Apply(socket);
            // Linux can connect an unused ephemeral port to itself, which blocks later listeners.
            return new IPEndPoint(address, port).Equals(socket.LocalEndPoint)
                ? throw new SocketException((int)SocketError.ConnectionRefused)
                : socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
