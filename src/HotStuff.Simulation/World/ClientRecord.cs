using System.Globalization;
using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>
/// Checks client results as they arrive. Commands increment a shared counter, so results give the execution order. A result must be unique
/// (ExecutedOnce), exceed all results acknowledged before its submission (Linearizable), and belong to a committed command
/// (AcknowledgedIsKept).
/// </summary>
internal sealed class ClientRecord(Func<ClientId, long, bool> isCommitted)
{
    private readonly HashSet<long> _told = [];
    private long _highest;

    /// <summary>Number of acknowledged commands.</summary>
    public int Answers => _told.Count;

    /// <summary>The highest result so far. Read it at submission and pass it to <see cref="Answered"/>.</summary>
    public long Given() => _highest;

    /// <summary>Checks an encoded result that a client accepted.</summary>
    /// <exception cref="InvariantBrokenException">The result is impossible.</exception>
    public void Answered(ClientId client, long sequence, ReadOnlyMemory<byte> result, long given)
    {
        if (!isCommitted(client, sequence))
            throw new InvariantBrokenException(
                "AcknowledgedIsKept", $"client {client.Value} was told that {sequence} ran, which is in no committed block");
        if (KeyValueResult.TryRead(result) is not { Status: KeyValueStatus.Value } read
            || !long.TryParse(read.Value.Span, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value))
        {
            throw new InvariantBrokenException(
                "AcknowledgedIsKept", $"client {client.Value} received a result that is not a number for {sequence}");
        }

        if (!_told.Add(value))
            throw new InvariantBrokenException(
                "ExecutedOnce", $"two commands were answered with {value}, one of them {sequence} of client {client.Value}");
        if (value <= given)
            throw new InvariantBrokenException(
                "Linearizable", $"{sequence} of client {client.Value} returned {value} after another command had returned {given}");
        _highest = Math.Max(_highest, value);
    }
}
