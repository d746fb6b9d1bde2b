using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Presents the client's grant, which must be the first command of each session on a chain with authorities.</summary>
/// <remarks><paramref name="gate"/> is the lock of <see cref="CommandPipeline"/>.</remarks>
internal sealed class GrantPresenter(
    ClientOptions options, Lock gate, CommandWindow window, CommandBatcher batcher, AdmissionQueue admission)
{
    // How often a grant is presented that the replicas reject. One attempt may not suffice, because they limit the grants per block.
    private const int MaxAttempts = 10;

    /// <summary>
    /// Presents the grant in a new session. Other commands wait until the task completes, because they could overtake the grant. Requires
    /// the lock.
    /// </summary>
    public async Task PresentAsync(ClientIdentity identity, GrantedKey grant)
    {
        await CallerContext.LeaveAsync();
        admission.IsPaused = true;
        for (var attempt = 1; ; attempt++)
        {
            var completion = new TaskCompletionSource<CommandResult>(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (gate)
            {
                if (identity != batcher.Identity || admission.ClosedBy is not null)
                    return;
                batcher.Append(grant.UseIn(options.Genesis.ChainId, identity.Client), completion, tag: 0, index: 0);
                batcher.ScheduleFlush();
            }

            try
            {
                await completion.Task;
                ReleaseWaiting(identity, denial: null);
                return;
            }
            catch (HotStuffClientException problem) when (
                problem is { Reason: ClientFailure.TimedOut or ClientFailure.Overloaded, ResultsDiffer: false })
            {
                // The grant may still be executed. A command that was denied before it could then run if the session is replayed after its
                // eviction. So the commands keep waiting, each until its own timeout.
            }
            catch (HotStuffClientException problem) when (
                attempt < MaxAttempts && (problem.Reason != ClientFailure.Denied || problem.Denial is RightsCommand.TooManyGrants))
            {
                // The answer was lost, or the block had too many grants.
            }
            catch (Exception failure)
            {
                ReleaseWaiting(identity, (failure as HotStuffClientException)?.Denial);
                throw;
            }
        }
    }

    private void ReleaseWaiting(ClientIdentity identity, string? denial)
    {
        lock (gate)
        {
            if (identity != batcher.Identity)
                return;
            window.GrantDenial = denial;
            admission.IsPaused = false;
            admission.Admit();
        }
    }
}
