using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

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
}
