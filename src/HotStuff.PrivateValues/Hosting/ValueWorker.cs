using HotStuff.Hosting;

namespace HotStuff.PrivateValues;

/// <summary>Gives a subscriber the <see cref="ValueNews"/>. It does not wait for the rows, so none of them can delay an erasure.</summary>
internal sealed class ValueWorker<T>(IServiceProvider services, ValueService values) : SubscriberWorker<T>(services)
    where T : class, ISubscriber
{
    protected override async Task FollowAsync(CancellationToken stopping)
    {
        await Calls.Loaded.Task.WaitAsync(stopping);
        var resets = Calls.Resets;
        using var news = new ValueNews(values.Holder, AddAsync, keys => CallAsync(one => one.EraseValuesAsync(keys, stopping)));
        await CallAsync(subscriber => news.LoadAsync(subscriber.ListValuesAsync(), stopping));
        while (Calls.Resets == resets)
        {
            // A new copy begins with a reset, which may delete the values too.
            if (await news.StepAsync(mayAdd: Calls.IsConsistent, stopping))
                continue;
            NoteProgress();
            await Task.Delay(ValueNews.Interval, TimeProvider.System, stopping);
        }

        Task CallAsync(Func<IPrivateValueSubscriber, Task> call) => Calls.RunAsync(one => call((IPrivateValueSubscriber)one), stopping);

        async Task AddAsync(PrivateValue value)
        {
            try
            {
                await CallAsync(subscriber => subscriber.AddValueAsync(value, stopping));
            }
            catch (RefusedException refusal) when (refusal.Is(PrivateValueProblem.ValueInvalid))
            {
                // Its sender has chosen the bytes, and no retry changes them.
                Log.ValueSkipped(value.Sender, refusal.Message);
            }
        }
    }
}
