using System.Collections.Concurrent;
using Akka.Dispatch;

namespace HotStuff.Cluster.Tests;

public sealed class InlineTurnsTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<int> _threads = new();

    [Fact]
    public void A_thread_that_has_read_something_takes_the_turns_that_follow_from_it()
    {
        InlineTurns.Read(() => InlineTurns.RunOnReader(Turn(2)));

        Assert.Equal([Environment.CurrentManagedThreadId, Environment.CurrentManagedThreadId], _threads);
    }

    [Fact]
    public void After_some_turns_it_reads_on_and_the_pool_takes_the_others()
    {
        const int Turns = 40;
        using var all = new CountdownEvent(Turns);

        InlineTurns.Read(() =>
        {
            for (var i = 0; i < Turns; i++)
            {
                InlineTurns.RunOnReader(new ActionRunnable(() =>
                {
                    _threads.Enqueue(Environment.CurrentManagedThreadId);
                    all.Signal();
                }));
            }
        });
        var own = _threads.Count(thread => thread == Environment.CurrentManagedThreadId);
        Assert.True(all.Wait(Bound));

        Assert.InRange(own, 1, Turns / 2);
    }

    [Fact]
    public void Whoever_has_read_nothing_leaves_the_turns_to_the_pool()
    {
        using var ran = new ManualResetEventSlim();
        InlineTurns.RunOnReader(new ActionRunnable(() =>
        {
            _threads.Enqueue(Environment.CurrentManagedThreadId);
            ran.Set();
        }));

        Assert.True(ran.Wait(Bound));
        Assert.NotEqual(Environment.CurrentManagedThreadId, Assert.Single(_threads));
    }

    /// <summary>A turn from which others follow.</summary>
    private ActionRunnable Turn(int turns) => new(() =>
    {
        _threads.Enqueue(Environment.CurrentManagedThreadId);
        if (turns > 1)
            InlineTurns.RunOnReader(Turn(turns - 1));
    });
}
