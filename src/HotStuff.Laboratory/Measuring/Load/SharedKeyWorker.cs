using System.Globalization;
using System.Text;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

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

    /// <summary>A final read reveals a lost acknowledged write.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken) =>
        Learn(await client.SubmitAsync(KeyValueCommand.Get(_key), cancellationToken));

    private void Learn(KeyValueResult result)
    {
        if (!result.Value.IsEmpty)
            _lastSeen = result.Value.ToArray();
    }
}
