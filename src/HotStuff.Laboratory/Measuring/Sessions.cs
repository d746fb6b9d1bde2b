using System.Diagnostics;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

/// <summary>The client sessions of a load.</summary>
internal sealed class Sessions : List<HotStuffClient>, IAsyncDisposable
{
    public static async Task<Sessions> ConnectAsync(int count, Func<int, ClientOptions> options, CancellationToken cancellationToken)
    {
        var sessions = new Sessions();
        try
        {
            for (var i = 0; i < count; i++)
                sessions.Add(await HotStuffClient.ConnectAsync(options(i), cancellationToken));
            return sessions;
        }
        catch
        {
            await sessions.DisposeAsync();
            throw;
        }
    }

    /// <summary>Spreads consecutive workers over the sessions, so that the workers of a key use different ones.</summary>
    public KeyValueClient ForWorker(int worker, CommandHistory? history) => new(this[worker % Count], history);

    public async ValueTask DisposeAsync()
    {
        foreach (var session in this)
            await session.DisposeAsync();
    }
}

/// <summary>Sends single-key commands and optionally records them in a history.</summary>
internal sealed class KeyValueClient(HotStuffClient client, CommandHistory? history)
{
    private static readonly long Epoch = Stopwatch.GetTimestamp();

    private static long Microseconds => Stopwatch.GetElapsedTime(Epoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <exception cref="HotStuffClientException">No result arrived. The command may have run, and stays pending in the history.</exception>
    public async Task<KeyValueResult> SubmitAsync(byte[] command, CancellationToken cancellationToken)
    {
        var operation = history?.Invoke(client.ClientId, Microseconds, command);
        var answer = await client.SubmitAsync(command, cancellationToken);
        if (answer.Status != CommandStatus.Executed || KeyValueResult.TryRead(answer.Result) is not { } result)
            throw new ProblemException($"a command was answered with {answer.Status} and no result");
        // Copied, because the slice would keep the whole reply buffer alive.
        if (operation is { } number)
            history!.Return(number, Microseconds, answer.Result.ToArray());
        return result;
    }

    public async Task<long> NumberAsync(byte[] command, CancellationToken cancellationToken) =>
        NumberIn(await SubmitAsync(command, cancellationToken));

    /// <summary>0 if the value is absent or not a number.</summary>
    public static long NumberIn(KeyValueResult result) =>
        long.TryParse(result.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
