using HotStuff.Client.Sessions;

namespace HotStuff.Client;

/// <summary>Gives busy or distant replicas more time, without letting a silent minority delay every request by that time.</summary>
internal static class SlowReplicas
{
    private const int MaxAttempts = 3;

    // No attempt starts after this many first timeouts. One that waits for an epoch's proof takes longer than its own timeout.
    private const int LastStart = 4;

    /// <summary>Whether more than f validators are known to be down, so that waiting cannot yield a quorum.</summary>
    public static bool IsQuorumAbsent(EpochLinks replicas) => replicas.All.Count(link => !link.IsAbsent) < replicas.Committee.Quorum;

    /// <summary>Repeats an idempotent request with twice the timeout, while too few replicas respond in time.</summary>
    public static async Task<T> AskAsync<T>(TimeProvider time, TimeSpan timeout, Func<TimeSpan, Task<T>> ask, Func<T, bool> isEnough)
    {
        // A request waits at least half of its timeout for a silent replica. If it ends much sooner, more time would not help.
        var (first, prompt, late) = (time.GetTimestamp(), timeout / 3, timeout * LastStart);
        for (var attempt = 1; ; attempt++)
        {
            var started = time.GetTimestamp();
            var responses = await ask(timeout);
            if (isEnough(responses) || attempt == MaxAttempts || time.GetElapsedTime(started) < prompt || time.GetElapsedTime(first) > late)
                return responses;
            timeout *= 2;
        }
    }
}
