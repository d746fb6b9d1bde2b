using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Dispatch;

namespace HotStuff.Network.Tests;

public sealed class InlineRunsTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<int> _threads = new();

    [Fact]
    public void A_reader_thread_executes_the_actor_runs_that_its_read_causes()
    {
        InlineRuns.Read(() => InlineRuns.RunOnReader(ActorRun(2)));

        Assert.Equal([Environment.CurrentManagedThreadId, Environment.CurrentManagedThreadId], _threads);
    }

    [Fact]
    public void After_some_actor_runs_the_reader_continues_and_the_pool_takes_the_rest()
    {
        const int Runs = 40;
        using var all = new CountdownEvent(Runs);

        InlineRuns.Read(() =>
        {
            for (var i = 0; i < Runs; i++)
            {
                InlineRuns.RunOnReader(new ActionRunnable(() =>
                {
                    _threads.Enqueue(Environment.CurrentManagedThreadId);
                    all.Signal();
                }));
            }
        });
        var own = _threads.Count(thread => thread == Environment.CurrentManagedThreadId);
        Assert.True(all.Wait(Bound));

        Assert.InRange(own, 1, Runs / 2);
    }

    [Fact]
    public void A_thread_that_is_not_reading_leaves_actor_runs_to_the_pool()
    {
        using var ran = new ManualResetEventSlim();
        InlineRuns.RunOnReader(new ActionRunnable(() =>
        {
            _threads.Enqueue(Environment.CurrentManagedThreadId);
            ran.Set();
        }));

        Assert.True(ran.Wait(Bound));
        Assert.NotEqual(Environment.CurrentManagedThreadId, Assert.Single(_threads));
    }

    [Fact]
    public void An_actor_run_that_may_block_runs_last_on_the_reader()
    {
        var order = new ConcurrentQueue<string>();
        var writer = new Scheduling(() => InlineRuns.RunOnPoolOrLast(new ActionRunnable(() => order.Enqueue("write"))));

        InlineRuns.Read(() =>
        {
            InlineRuns.TellLast(writer, "record");
            InlineRuns.RunOnReader(new ActionRunnable(() => order.Enqueue("other")));
        });

        Assert.Equal(["other", "write"], order);
    }

    [Fact]
    public void A_reader_leaves_long_actor_runs_to_the_pool()
    {
        using var ran = new ManualResetEventSlim();

        InlineRuns.Read(() =>
        {
            InlineRuns.RunOnPoolOrLast(new ActionRunnable(ran.Set));
            Assert.True(ran.Wait(Bound));
        });
    }

    /// <summary>An actor run that schedules further runs.</summary>
    private ActionRunnable ActorRun(int runs) => new(() =>
    {
        _threads.Enqueue(Environment.CurrentManagedThreadId);
        if (runs > 1)
            InlineRuns.RunOnReader(ActorRun(runs - 1));
    });

    private sealed class Scheduling(Action schedule) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems);

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => schedule();
    }
}
