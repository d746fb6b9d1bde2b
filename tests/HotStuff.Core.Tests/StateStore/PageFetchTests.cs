using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class PageFetchTests : IDisposable
{
    private const int Entries = 3_000;

    private readonly StateReplica _peer = new(new MemoryDisk(), StateReplica.Paged);
    private readonly StateReplica _replica = new(new MemoryDisk(), StateReplica.Paged);
    private readonly List<Block> _chain = [];

    public PageFetchTests()
    {
        _peer.Start(isOnDisk: true);
        _replica.Start(isOnDisk: true);
        for (var first = 0; first < Entries; first += 500)
            _chain.Add(_peer.Commit(Enumerable.Range(first, 500).Select(key => Put(key, 300))));
        _peer.Checkpoint();
    }

    public void Dispose()
    {
        _peer.Dispose();
        _replica.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_replica_fetches_all_pages_also_those_that_exceed_an_answer(bool isOnDisk)
    {
        _peer.State.Stored!.Store.Put("long"u8, new byte[700_000]);
        _peer.Checkpoint();
        _replica.Start(isOnDisk);

        Assert.InRange(Fetch(), (Entries * 300) + 700_000, (Entries * 310) + 700_010);
        AssertRestored();
    }

    [Fact]
    public void Pages_are_fetched_with_the_smallest_blocks_and_the_longest_keys()
    {
        var limits = StateReplica.Paged with { MaxBlockBytes = 1024, MaxCommandBytes = 100 };
        using var peer = new StateReplica(new MemoryDisk(), limits);
        using var replica = new StateReplica(new MemoryDisk(), limits);
        peer.Start(isOnDisk: true);
        replica.Start(isOnDisk: true);
        for (var key = 0; key < 200; key++)
            peer.State.Stored!.Store.Put([.. new byte[key % 2 * 1022], (byte)key, 1], new byte[key * 3]);
        peer.Checkpoint();

        Fetch(replica, peer);

        Assert.True(replica.TryRestore(peer.Newest));
        Assert.Equal(peer.State.Digest(), replica.State.Digest());
    }

    [Fact]
    public void A_replica_that_is_behind_fetches_only_the_pages_that_have_changed()
    {
        _chain.ForEach(block => _replica.Commit(block));
        _replica.Checkpoint();
        _peer.Commit(Put(7, 1), Put(-5, 10), KeyValueCommand.Delete(BitConverter.GetBytes(2_000)));
        _peer.Checkpoint();

        Assert.InRange(Fetch(), 1, 3 * Page.MaxBytes);
        AssertRestored();
    }

    [Fact]
    public void Wrong_missing_and_oversized_answers_are_refused_and_the_right_one_still_counts()
    {
        using (var fetch = _replica.BeginFetch(_peer))
        {
            var group = fetch.Missing.First();
            var right = _peer.Answer(group.RequestAfter(0));
            var other = _peer.Answer(fetch.Missing.Last().RequestAfter(0));
            byte[][] wrong = [[], right[..^1], [.. right, 0], [.. right[..^1], (byte)~right[^1]], other];

            Assert.All(wrong, answer => Assert.False(group.Take(answer)));
            Assert.False(group.IsComplete);
            Assert.True(group.Take(right) && group.IsComplete);
        }

        Assert.False(_replica.TryRestore(_peer.Newest));
    }

    [Fact]
    public void A_fetch_that_dies_at_any_write_succeeds_after_the_next_start()
    {
        var changes = 0;
        for (var hasDied = true; hasDied; changes++)
        {
            var left = changes;
            _replica.Disk.Changes = () => _ = --left >= 0 ? 0 : throw new StoreException("the process has died");
            hasDied = Record.Exception(() => Fetch()) is StoreException;
            _replica.Disk.Changes = () => { };
            _replica.Start(isOnDisk: true);
        }

        Assert.InRange(changes, 4, 20);
        AssertRestored();
    }

    [Fact]
    public void The_pages_of_an_interrupted_fetch_serve_the_fetch_of_a_later_checkpoint()
    {
        Fetch();
        // As if the process had crashed just before the last step.
        _replica.Disk.Rename(Checkpoints.NameOf(_peer.Newest.Height, _peer.Newest.Block), "fetching");
        _replica.Start(isOnDisk: true);
        _peer.Commit(Put(7, 1));
        _peer.Checkpoint();

        Assert.InRange(Fetch(), 1, Page.MaxBytes);
        AssertRestored();
    }

    [Fact]
    public void A_damaged_checkpoint_is_repaired_with_the_pages_that_differ()
    {
        _chain.ForEach(block => _replica.Commit(block));
        var own = _replica.Checkpoint();
        using (var entries = _replica.Disk.Open(Checkpoints.NameOf(own.Height, own.Block)))
        {
            using var batch = entries.Begin([]);
            batch.Put(BitConverter.GetBytes(7), new byte[300].Select(_ => (byte)1).ToArray());
            batch.Commit();
        }

        Assert.False(_replica.Stored.Checkpoints.TryLink(own, "copy", verify: _replica.Stored.Checkpoints.PagesOf(own)));

        Assert.Empty(_replica.Store.Snapshots.All);
        Assert.InRange(Fetch(), 1, Page.MaxBytes);
        AssertRestored();
    }

    [Fact]
    public void No_request_makes_a_server_throw_or_exceed_its_response_and_read_limits()
    {
        var (random, reads) = (new Random(1), 0);
        _peer.Disk.Reads = _ => reads++;
        byte[] greedy = PageRequest.Encode(Enumerable.Repeat(((byte[])[0], int.MaxValue), PageRequest.MaxRuns), skipped: 0);
        byte[][] requests =
        [
            greedy, [.. greedy, .. greedy[4..]], PageRequest.Encode([([0], int.MaxValue)], int.MaxValue),
            PageRequest.Encode([([0], -1)], -1),
            .. Enumerable.Range(0, 200).Select(_ => random.GetItems<byte>([0, 1, 255], random.Next(20))),
        ];

        foreach (var request in requests)
        {
            reads = 0;
            Assert.InRange(_peer.Answer(request).Length, 0, _peer.Newest.ChunkBytes);
            Assert.InRange(reads, 0, (_peer.Newest.ChunkBytes / 300) + 2);
        }
    }

    private static byte[] Put(int key, int bytes) => KeyValueCommand.Put(BitConverter.GetBytes(key), new byte[bytes]);

    /// <summary>Returns the bytes that the peer has sent. The peer answers the last request first.</summary>
    internal static long Fetch(StateReplica replica, StateReplica peer)
    {
        using var fetch = replica.BeginFetch(peer);
        var sent = 0L;
        for (; !fetch.IsComplete; fetch.Advance())
        {
            if (fetch.Missing.LastOrDefault() is not { } group)
                continue;
            var answer = peer.Answer(group.RequestAfter(0));
            while (answer.Length < group.MissingBytes)
            {
                var piece = peer.Answer(group.RequestAfter(answer.Length));
                Assert.NotEmpty(piece);
                answer = [.. answer, .. piece];
            }

            Assert.True(group.Take(answer));
            sent += answer.Length;
        }

        return sent;
    }

    private long Fetch() => Fetch(_replica, _peer);

    private void AssertRestored()
    {
        Assert.True(_replica.TryRestore(_peer.Newest));
        Assert.Equal((_peer.State.Height, _peer.State.Digest()), (_replica.State.Height, _replica.State.Digest()));
    }
}
