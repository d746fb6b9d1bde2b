using System.Diagnostics;
using System.Globalization;
using System.Text;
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
    public KeyValueClient ForWorker(int worker, OperationLog? history) => new(this[worker % Count], history);

    public async ValueTask DisposeAsync()
    {
        foreach (var session in this)
            await session.DisposeAsync();
    }
}

/// <summary>Sends single-key commands and optionally records them in a history.</summary>
internal sealed class KeyValueClient(HotStuffClient client, OperationLog? history)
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

    /// <summary>Reads without a block if possible, and otherwise like <see cref="SubmitAsync"/>.</summary>
    public async Task<KeyValueResult> ReadAsync(byte[] query, CancellationToken cancellationToken)
    {
        var operation = history?.Invoke(client.ClientId, Microseconds, query);
        var latest = await client.TryQueryLatestAsync(query, cancellationToken);
        var answer = latest?.Result ?? (await client.ReadAsync(query, cancellationToken)).Result;
        if (operation is { } number)
            history!.Return(number, Microseconds, answer.ToArray());
        return KeyValueResult.TryRead(answer) ?? throw new ProblemException("a read was answered with no result");
    }

    public async Task<long> NumberAsync(byte[] command, CancellationToken cancellationToken) =>
        NumberIn(await SubmitAsync(command, cancellationToken));

    /// <summary>0 if the value is absent or not a number.</summary>
    public static long NumberIn(KeyValueResult result) =>
        long.TryParse(result.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
}

/// <summary>
/// A sequential worker that races others on one key to expose linearizability violations. Values are nearly unique numbers, so a response
/// identifies the write that it observed.
/// </summary>
internal sealed class SharedKeyWorker(KeyValueClient client, string key, ulong seed)
{
    private readonly byte[] _key = Encoding.UTF8.GetBytes(key);
    private readonly Dice _dice = new(seed);
    private byte[] _lastSeen = [];

    public async Task StepAsync(CancellationToken cancellationToken)
    {
        var value = Encoding.UTF8.GetBytes(_dice.Between(1, int.MaxValue - 1).ToString(CultureInfo.InvariantCulture));
        var command = _dice.Below(4) switch
        {
            0 => KeyValueCommand.Put(_key, value),
            1 when _lastSeen.Length > 0 => KeyValueCommand.CompareAndSwap(_key, _lastSeen, value),
            1 => KeyValueCommand.PutIfAbsent(_key, value),
            2 => KeyValueCommand.Increment(_key, 1),
            _ => KeyValueCommand.Get(_key),
        };
        Learn(await client.SubmitAsync(command, cancellationToken));
    }

    /// <summary>Reads the key, without a block if possible.</summary>
    public async Task QueryLatestAsync(CancellationToken cancellationToken) =>
        Learn(await client.ReadAsync(KeyValueCommand.Get(_key), cancellationToken));

    /// <summary>Reads the key. At the end of a run, this reveals an acknowledged write that was lost.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken) =>
        Learn(await client.SubmitAsync(KeyValueCommand.Get(_key), cancellationToken));

    private void Learn(KeyValueResult result)
    {
        if (!result.Value.IsEmpty)
            _lastSeen = result.Value.ToArray();
    }
}
