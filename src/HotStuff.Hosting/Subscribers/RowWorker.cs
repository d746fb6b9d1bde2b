using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>Gives a subscriber the updates of <see cref="TypedClient.CopyAsync"/>.</summary>
internal sealed class RowWorker<T>(IServiceProvider services, TypedClient chain) : SubscriberWorker<T>(services)
    where T : class, ISubscriber
{
    protected override async Task FollowAsync(CancellationToken stopping)
    {
        string? position = null;
        await Calls.RunAsync(async subscriber => position = await subscriber.LoadPositionAsync(stopping), stopping);
        Calls.Loaded.TrySetResult();
        await foreach (var update in chain.CopyAsync(position, stopping))
        {
            if (update.ResetReason is { } reason)
                Log.CopyReset(reason);
            await Calls.RunAsync(
                subscriber =>
                {
                    // Counted before the call, because one that throws may have committed.
                    Calls.Resets += update.IsReset ? 1 : 0;
                    return subscriber.ApplyAsync(update, stopping);
                },
                stopping);
            Calls.IsConsistent = update.IsConsistent;
            NoteProgress(update.IsConsistent ? null : "its copy still lacks rows");
        }
    }
}
