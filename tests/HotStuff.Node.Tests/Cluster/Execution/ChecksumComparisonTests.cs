using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Four replicas exchange the checksums of their blocks.</summary>
public sealed class ChecksumComparisonTests
{
    private static readonly Committee Committee = TestValidators.Four.Genesis.Committee;

    private readonly BlockChecksums[] _own = [new(), new(), new(), new()];
    private readonly ChecksumComparison[] _replicas;

    public ChecksumComparisonTests() => _replicas = [.. _own.Select(own => new ChecksumComparison(own, Committee))];

    [Theory]
    [InlineData("0000", "")]
    [InlineData("0001", "3")]
    [InlineData("0011", "0123")]
    [InlineData("0012", "0123")]
    public void A_replica_has_diverged_when_more_than_f_others_have_another_outcome(string outcomes, string diverged)
    {
        for (var replica = 0; replica < 4; replica++)
            Execute(replica, 1, 10_000, height => height == 9_000 ? outcomes[replica] : 0u);

        Exchange(rounds: 5);

        Assert.Equal(diverged, Diverged());
        Assert.All(_own, own => Assert.Equal(9_000, own.DivergedAt?.Number ?? 9_000));
        Assert.Null(_replicas[0].NextFor(new ReplicaId(1)));
    }

    [Fact]
    public void A_replica_that_executes_a_block_later_than_the_others_is_still_compared()
    {
        for (var replica = 0; replica < 3; replica++)
            Execute(replica, 1, 100);
        Exchange(rounds: 3);

        Execute(3, 1, 50, height => height == 20 ? 1u : 0);
        Exchange(rounds: 2);

        Assert.Equal("3", Diverged());
    }

    [Fact]
    public void Replicas_that_start_from_different_snapshots_compare_the_blocks_that_they_share()
    {
        Execute(0, 1, 20_000, height => height == 20_000 ? 1u : (uint)height);
        Execute(1, 15_000, 20_000, height => (uint)height);
        Execute(2, 1, 10, height => (uint)height);
        Execute(2, 19_999, 20_000, height => (uint)height);

        Exchange(rounds: 5);

        Assert.Equal("0", Diverged());
        Assert.Equal(new Height(20_000), _own[0].DivergedAt);
    }

    [Fact]
    public void A_liar_counts_once_however_it_repeats_itself_and_a_follower_does_not_count()
    {
        Execute(0, 1, 10);
        BlockChecksum[] lies = [.. Enumerable.Repeat(new BlockChecksum(0, 666), 20)];

        foreach (var first in (long[])[1, 1, 0, 5, long.MaxValue, long.MaxValue - 10, 1])
        {
            foreach (var liar in (int[])[1, 7, 8])
            {
                Assert.Null(_replicas[0].Receive(new ReplicaId(liar), new ChecksumExchange(first, 4096, first, lies)));
                _replicas[0].NextFor(new ReplicaId(liar));
            }
        }
    }

    [Fact]
    public void Liars_of_different_epochs_do_not_add_up()
    {
        Execute(0, 1, 1);
        var lie = new ChecksumExchange(0, 0, 1, [new BlockChecksum(0, 666)]);

        _replicas[0].Receive(new ReplicaId(1), lie);
        _replicas[0].Enter(Committee);

        Assert.Null(_replicas[0].Receive(new ReplicaId(2), lie));
    }

    [Fact]
    public void Different_blocks_at_one_height_are_no_divergence()
    {
        for (var replica = 0u; replica < 4; replica++)
            _own[replica].Add(new Height(1), new BlockChecksum(replica, replica));

        Exchange(rounds: 3);

        Assert.Equal("", Diverged());
    }

    [Fact]
    public void A_fetched_snapshot_ends_a_divergence_and_later_blocks_do_not()
    {
        Execute(0, 1, 10);
        _own[0].MarkDiverged(new Height(5));

        Execute(0, 11, 2 * BlockChecksums.Capacity);
        Assert.Equal("0", Diverged());
        _own[0].Reset();
        Assert.Empty(_own[0].Read(0, 1).Checksums);
        Assert.Equal("", Diverged());
    }

    [Fact]
    public void The_checksum_stays_the_same_in_all_versions_and_separates_its_parts()
    {
        Assert.Equal(0xa8e82d87u, Checksum.Append(0, "123456789"u8));
        Assert.NotEqual(Checksum.Append(Checksum.Append(0, "a"u8), "bc"u8), Checksum.Append(Checksum.Append(0, "ab"u8), "c"u8));
    }

    [Theory]
    [InlineData(4096, 4096, true)]
    [InlineData(4097, 0, false)]
    [InlineData(0, 4097, false)]
    public void A_message_survives_the_wire_unless_it_is_too_large(int wanted, int count, bool isValid)
    {
        BlockChecksum[] checksums = [.. Enumerable.Range(0, count).Select(i => new BlockChecksum((uint)i, ~(uint)i))];
        var frame = WireEncoder.Encode(new ChecksumFrame(5, new ReplicaId(2), new ChecksumExchange(3, wanted, 4, checksums)));

        var read = new WireDecoder(Committee, TestValidators.Limits).Decode(frame.Received(), out _) as ChecksumFrame;

        Assert.Equal(isValid, read is not null);
        if (read is null)
            return;
        Assert.Equal(new ChecksumFrame(5, new ReplicaId(2), new ChecksumExchange(3, wanted, 4, read.Message.Checksums)), read);
        Assert.Equal(checksums, read.Message.Checksums);
    }

    private void Execute(int replica, long first, long last, Func<long, uint>? outcome = null)
    {
        for (var height = first; height <= last; height++)
            _own[replica].Add(new Height(height), new BlockChecksum(0, outcome?.Invoke(height) ?? 0));
    }

    private void Exchange(int rounds)
    {
        for (var step = 0; step < rounds * 16; step++)
        {
            var (from, to) = Math.DivRem(step % 16, 4);
            if (from != to && _replicas[from].NextFor(new ReplicaId(to)) is { } message
                && _replicas[to].Receive(new ReplicaId(from), message) is { } height)
            {
                _own[to].MarkDiverged(height);
            }
        }
    }

    private string Diverged() => string.Concat(Enumerable.Range(0, 4).Where(replica => _own[replica].DivergedAt is not null));
}
