namespace HotStuff.Typed;

/// <summary>
/// An idle chain has no blocks, so each host submits a command when a timer or a version upgrade is due. One honest host suffices.
/// A host also submits one if its replica holds abandoned commands, so that a Byzantine leader cannot keep their block for later.
/// </summary>
/// <param name="client">Submits the commands.</param>
/// <param name="isDue">Whether the host's state machine needs a command at that time.</param>
/// <param name="hasAbandonedCommands">Asks the host's replica.</param>
/// <param name="denied">Reports that the host has no right to submit the command.</param>
internal sealed class TickLoop(
    TypedClient client, Func<DateTimeOffset, bool> isDue, Func<Task<bool>> hasAbandonedCommands, Action<string> denied)
{
    // Random pauses usually let one host submit first, so the others do not need to.
    private const int MinPauseMs = StateMachine.CommandLedger.TickPause;
    private const int MaxPauseMs = 300;

    // A tick that is in flight when its authority is replaced is denied, although the host has its next grant.
    private static readonly TimeSpan AfterFirstFailure = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);

    private readonly HostRuntime _runtime = ClientCapabilities.Of(client.Client).Runtime;
    private long _reportedAt;

    private TimeProvider Time => _runtime.Time;

    /// <summary>Runs until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        _reportedAt = Time.GetTimestamp();
        var pause = AfterFirstFailure;
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(MinPauseMs + _runtime.RandomBelow(MaxPauseMs - MinPauseMs)), Time, stopping);
            if (!await NeedsTickAsync())
                continue;

            try
            {
                await client.TickAsync(stopping);
                pause = AfterFirstFailure;
            }
            catch (HotStuffClientException failure) when (failure.Reason is ClientFailure.Denied or ClientFailure.WrongChain)
            {
                denied(failure.Message);
                await Task.Delay(pause, Time, stopping);
                pause = AfterFailure;
            }
            catch (HotStuffClientException)
            {
                // The replica reports outages itself.
            }
        }
    }

    private async Task<bool> NeedsTickAsync()
    {
        if (isDue(Time.GetUtcNow()))
            return true;
        if (Time.GetElapsedTime(_reportedAt) < ReportInterval)
            return false;
        _reportedAt = Time.GetTimestamp();
        return await hasAbandonedCommands();
    }
}
