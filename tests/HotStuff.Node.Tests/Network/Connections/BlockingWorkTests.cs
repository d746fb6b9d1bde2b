namespace HotStuff.Network.Tests;

public sealed class BlockingWorkTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(32, 3)]
    public async Task Blocked_jobs_all_run_at_once_and_leave_one_thread_of_the_pool_free(int poolThreads, int expectedOnPool)
    {
        var work = new BlockingWork(() => poolThreads);
        var release = new TaskCompletionSource();

        var ranOnPool = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RunsOnPoolAsync(work, release.Task)));
        release.SetResult();

        Assert.Equal(expectedOnPool, ranOnPool.Count(isOnPool => isOnPool));
    }

    [Fact]
    public async Task The_pool_is_used_again_when_its_job_has_ended()
    {
        var work = new BlockingWork(() => 2);
        var release = new TaskCompletionSource();
        Assert.True(await RunsOnPoolAsync(work, release.Task));
        Assert.False(await RunsOnPoolAsync(work, release.Task));

        release.SetResult();

        await Eventually.Holds(() => RunsOnPoolAsync(work, release.Task));
    }

    [Fact]
    public async Task A_job_that_queues_itself_keeps_its_thread()
    {
        var job = new Repeating(new BlockingWork(() => 2));

        job.Start();

        Assert.Single(await job.Threads.Task.WaitAsync(Bound));
    }

    private static Task<bool> RunsOnPoolAsync(BlockingWork work, Task release)
    {
        var started = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        work.Queue(new Job(started, release));
        return started.Task.WaitAsync(Bound);
    }

    private sealed class Repeating(BlockingWork work) : IThreadPoolWorkItem
    {
        private readonly List<int> _threads = [];

        public TaskCompletionSource<int[]> Threads { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Start() => work.Queue(this);

        public void Execute()
        {
            _threads.Add(Environment.CurrentManagedThreadId);
            if (_threads.Count < 10)
                Start();
            else
                Threads.SetResult([.. _threads.Distinct()]);
        }
    }

    private sealed class Job(TaskCompletionSource<bool> started, Task release) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            started.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            release.Wait(2 * Bound);
        }
    }
}
