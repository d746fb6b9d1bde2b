using System.Buffers.Binary;
using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.Signer.Tests;

public sealed class SigningQueueTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly TestDirectory _directory = new();
    private readonly TestChain _chain = TestChain.Of(4);
    private readonly SigningRecordFile _file;
    private readonly SigningQueue _queue;

    public SigningQueueTests()
    {
        _file = SigningRecordFile.Open(Path.GetDirectoryName(_directory.File("x"))!, new RecordOwner(_chain.Id, new ReplicaId(1)));
        _queue = new SigningQueue(_chain.Id, _file, new CountedLog(_ => { }));
    }

    public void Dispose()
    {
        _queue.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void The_record_is_written_before_a_signature_leaves()
    {
        VoteStatement? written = null;
        using var node = new Node(() => written = _file.Record.LastVote);

        _queue.Record(_queue.Take(Vote(id: 1, view: 5), node)!);

        Assert.Equal(1u, node.Next());
        Assert.Equal(TestChain.Statement(view: 5), written);
    }

    [Fact]
    public async Task Requests_that_need_no_record_do_not_wait_and_waiting_ones_share_one_write()
    {
        using var isAnswering = new ManualResetEventSlim();
        using var mayGoOn = new ManualResetEventSlim();
        using var node = new Node(() =>
        {
            isAnswering.Set();
            mayGoOn.Wait(Bound);
        });
        using var clients = new Node(() => { });
        var first = Task.Run(() => _queue.Record(_queue.Take(Vote(id: 1, view: 1), node)!));
        Assert.True(isAnswering.Wait(Bound));

        for (var view = 2u; view <= 40; view++)
            _queue.Record(_queue.Take(Vote(view, view), node)!);
        var reply = SignedBytes.Reply(_chain.Id, new ReplicaId(1), default, default);
        Assert.Null(_queue.Take(new SigningRequest(99, _chain.Signers[1], SigningKey.Identity, reply), clients));

        Assert.Equal(99u, clients.Next());
        mayGoOn.Set();
        Assert.Equal(Enumerable.Range(1, 40).Select(id => (uint)id), Enumerable.Range(1, 40).Select(_ => node.Next()));
        await first.WaitAsync(Bound);
        _queue.Dispose();
        // One write at opening, one for the first vote, and one for all the votes that waited.
        Assert.Equal(3, BinaryPrimitives.ReadInt64BigEndian(await File.ReadAllBytesAsync(_directory.File("signed.record"))));
    }

    [Fact]
    public async Task A_flood_of_signing_requests_gets_backpressure_from_the_disk()
    {
        using var isAnswering = new ManualResetEventSlim();
        using var mayGoOn = new ManualResetEventSlim();
        using var node = new Node(() =>
        {
            isAnswering.Set();
            mayGoOn.Wait(Bound);
        });
        var first = Task.Run(() => _queue.Record(_queue.Take(Vote(id: 0, view: 1), node)!));
        Assert.True(isAnswering.Wait(Bound));
        for (var id = 1u; id <= SigningQueue.MaxWaiting; id++)
            _queue.Record(_queue.Take(Vote(id, view: 1), node)!);

        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var over = new Thread(() =>
        {
            var one = _queue.Take(Vote(id: 9999, view: 1), node)!;
            begun.SetResult();
            _queue.Record(one);
        });
        over.Start();
        await begun.Task.WaitAsync(Bound);
        Assert.True(SpinWait.SpinUntil(() => over.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Bound));

        mayGoOn.Set();
        Assert.True(over.Join(Bound));
        await first.WaitAsync(Bound);
        uint[] answered = [.. Enumerable.Range(0, SigningQueue.MaxWaiting + 2).Select(_ => node.Next())];
        Assert.Equal(9999u, answered[^1]);
    }

    private SigningRequest Vote(uint id, long view) =>
        new(id, _chain.Signers[1], SigningKey.Share, SignedBytes.Vote(_chain.Id, TestChain.Statement(view)));

    /// <summary>Receives responses, and runs an action before each.</summary>
    private sealed class Node(Action before) : ISigningClient, IDisposable
    {
        private readonly BlockingCollection<uint> _answered = [];

        public uint Next() => _answered.TryTake(out var id, Bound) ? id : throw new TimeoutException("no answer came");

        public void Answer(uint id, Signature signature, SigningRefusal? refusal)
        {
            before();
            _answered.Add(id);
        }

        public void Fail(HsmException problem) => throw problem;

        public void Flush()
        {
        }

        public void Dispose() => _answered.Dispose();
    }
}
