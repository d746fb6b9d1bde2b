using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

/// <summary>Tracks increments of a shared counter, to detect lost and duplicated commands independently of the history.</summary>
internal sealed class CounterBook(string key)
{
    private readonly byte[] _key = Encoding.UTF8.GetBytes(key);
    private readonly Lock _lock = new();
    private readonly HashSet<long> _sums = [];
    private long _repeated;
    private long _unanswered;

    public async Task StepAsync(KeyValueClient client, CancellationToken cancellationToken)
    {
        try
        {
            Acknowledge(NumberIn(await client.SubmitAsync(KeyValueCommand.Increment(_key, 1), cancellationToken)));
        }
        catch (HotStuffClientException)
        {
            Miss();
            throw;
        }
    }

    public void Acknowledge(long sum)
    {
        lock (_lock)
            _repeated += _sums.Add(sum) ? 0 : 1;
    }

    /// <summary>Records an unanswered increment.</summary>
    public void Miss()
    {
        lock (_lock)
            _unanswered++;
    }

    /// <summary>Reads the counter through consensus and checks it. All workers must be idle.</summary>
    public async Task<string?> CheckAsync(KeyValueClient client, CancellationToken cancellationToken) =>
        Compare(NumberIn(await client.SubmitAsync(KeyValueCommand.Get(_key), cancellationToken)));

    /// <summary>Describes the discrepancy, or returns null.</summary>
    public string? Compare(long value)
    {
        lock (_lock)
        {
            var acknowledged = _sums.Count + _repeated;
            if (_repeated > 0)
                return $"{_repeated} increments of {key} were answered with a sum that another one had been answered with";
            if (value < acknowledged)
                return $"{key} is {value} after {acknowledged} acknowledged increments: {acknowledged - value} are lost";
            if (value > acknowledged + _unanswered)
                return $"{key} is {value} after {acknowledged} acknowledged increments and {_unanswered} without an answer: "
                    + $"{value - acknowledged - _unanswered} ran twice";
            // If all increments were answered, this leaves only the gapless sums 1, 2, 3 ...
            return _sums.Count > 0 && _sums.Max() > value
                ? $"an increment of {key} was answered with {_sums.Max()}, and it is {value}"
                : null;
        }
    }

    private static long NumberIn(KeyValueResult result) =>
        long.TryParse(result.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
