using System.Globalization;
using System.Text;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

/// <summary>
/// A sequential demo worker that detects lost and duplicated commands on its private keys. It increments a counter, swaps a token and
/// overwrites a note. Optionally it also works on a shared key.
/// </summary>
internal sealed class DemoClerk(KeyValueClient client, int number, SharedKeyWorker? shared = null)
{
    private const int OwnSteps = 5;
    private const int SharedSteps = 3;

    private readonly byte[] _counterKey = Encoding.UTF8.GetBytes($"demo/{number}/counter");
    private readonly byte[] _tokenKey = Encoding.UTF8.GetBytes($"demo/{number}/token");
    private readonly byte[] _noteKey = Encoding.UTF8.GetBytes($"demo/{number}/note");
    private long _steps;
    private long _counter;
    private long _token;
    private long _note;

    /// <summary>Acknowledged writes whose effect was missing.</summary>
    public long Lost { get; private set; }

    /// <summary>Effects beyond those of the acknowledged writes.</summary>
    public long Duplicated { get; private set; }

    /// <summary>Cycles through three increments, a swap, a put and the shared-key commands.</summary>
    public Task StepAsync(CancellationToken cancellationToken) => (_steps++ % (shared is null ? OwnSteps : OwnSteps + SharedSteps)) switch
    {
        >= OwnSteps => shared!.StepAsync(cancellationToken),
        3 => SwapAsync(cancellationToken),
        4 => PutAsync(cancellationToken),
        _ => IncrementAsync(cancellationToken),
    };

    /// <summary>Reads all keys through consensus and checks their values.</summary>
    public async Task VerifyAsync(CancellationToken cancellationToken)
    {
        CompareCounter(await ReadAsync(_counterKey, cancellationToken));
        Lost += await ReadAsync(_tokenKey, cancellationToken) == _token ? 0 : 1;
        Lost += await ReadAsync(_noteKey, cancellationToken) == _note ? 0 : 1;
        if (shared is not null)
            await shared.ReadAsync(cancellationToken);
    }

    private async Task IncrementAsync(CancellationToken cancellationToken)
    {
        var result = await client.SubmitAsync(KeyValueCommand.Increment(_counterKey, 1), cancellationToken);
        // The sum says at once whether an earlier increment was lost or ran twice.
        _counter++;
        CompareCounter(NumberIn(result));
    }

    private async Task SwapAsync(CancellationToken cancellationToken)
    {
        var next = _token + 1;
        var result = await client.SubmitAsync(
            _token == 0
                ? KeyValueCommand.PutIfAbsent(_tokenKey, Digits(next))
                : KeyValueCommand.CompareAndSwap(_tokenKey, Digits(_token), Digits(next)),
            cancellationToken);
        // A duplicated swap finds its own token. After a lost swap, the next one finds a stale token.
        if (result.Status != KeyValueStatus.Ok && NumberIn(result) == next)
            Duplicated++;
        else if (result.Status != KeyValueStatus.Ok)
            Lost++;
        _token = next;
    }

    private async Task PutAsync(CancellationToken cancellationToken)
    {
        var note = _steps;
        var result = await client.SubmitAsync(KeyValueCommand.Put(_noteKey, Digits(note)), cancellationToken);
        Lost += result.Status == KeyValueStatus.Ok ? 0 : 1;
        _note = note;
    }

    private async Task<long> ReadAsync(byte[] key, CancellationToken cancellationToken) =>
        NumberIn(await client.SubmitAsync(KeyValueCommand.Get(key), cancellationToken));

    private void CompareCounter(long actual)
    {
        Lost += Math.Max(0, _counter - actual);
        Duplicated += Math.Max(0, actual - _counter);
        // Each error counts once.
        _counter = actual;
    }

    private static byte[] Digits(long number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private static long NumberIn(KeyValueResult result) =>
        long.TryParse(result.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
