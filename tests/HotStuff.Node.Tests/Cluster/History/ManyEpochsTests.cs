using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;

namespace HotStuff.Cluster.Tests;

/// <summary>The work that a long history causes. It is counted in allocated bytes, which do not depend on the machine's load.</summary>
public sealed class ManyEpochsTests : IDisposable
{
    private readonly Genesis _genesis;
    private readonly List<ReplicaSigner> _signers;

    public ManyEpochsTests()
    {
        (_genesis, var keys) = KeyGenerator.Create("test", 4);
        _signers = [.. keys.Select(key => key.CreateSigner())];
    }

    public void Dispose() => _signers.ForEach(signer => signer.Dispose());

    [Fact]
    public void A_process_verifies_a_history_once_for_all_readers_of_a_genesis_file()
    {
        var written = Aged(50);
        var genesis = Reloaded();

        // Each reader decodes its own copy, as from another connection or a backup.
        var (first, second) = (Decoded(written), Decoded(written));
        var verifying = AllocatedBy(() => EpochChain.Of(genesis).Merge(first, out _));
        var again = AllocatedBy(() => Assert.Equal(new Epoch(50), new KnownEpochs(genesis.Trusting(second), []).Chain.Latest.Epoch));

        Assert.InRange(again, 0, verifying / 8);
    }

    [Fact]
    public void An_end_that_was_verified_before_excuses_neither_a_false_signature_nor_another_change()
    {
        var first = EpochChain.Of(_genesis);
        var next = NextEpoch.Draft(first.Latest);
        var other = first.EndAt(new Height(5), next, _signers[1..]).HandoverOf(Epoch.Genesis)!;
        var known = first.EndAt(new Height(5), next, _signers[..3]).HandoverOf(Epoch.Genesis)!;
        var change = NextEpoch.Draft(first.Latest, stateMachineVersion: 2).ToChange(_genesis.Limits);

        Assert.Null(first.Follow(known with { End = known.End with { Signature = Signature.None } }));
        Assert.Null(first.Follow(known with { End = known.End with { Statement = known.End.Statement with { Height = new Height(6) } } }));
        Assert.Null(first.Follow(known with { Change = change }));
        Assert.Same(other, first.Follow(other)?.HandoverOf(Epoch.Genesis));
    }

    [Fact]
    [Trait("Run", "long")]
    public void Learning_an_epoch_takes_no_more_work_after_many_epochs()
    {
        var handovers = Decoded(Aged(300));
        var known = new KnownEpochs(Reloaded(), []);

        var work = handovers.ConvertAll(handover => AllocatedBy(() => Assert.True(known.Follow(handover))));

        Assert.InRange(work[^10..].Min(), 0, work[..10].Min() * 11 / 10);
    }

    [Fact]
    public void The_frame_limit_of_an_epoch_covers_the_later_epochs_but_not_the_earlier_ones()
    {
        int[] megabytes = [8, 2, 4, 1];
        var limits = megabytes.Select(size => _genesis.Limits with { MaxBlockBytes = size << 20 }).ToList();
        var chain = limits.Aggregate(
            EpochChain.Of(_genesis), (before, next) => before.EndAt(new Height(5), NextEpoch.Draft(before.Latest, limits: next), _signers));

        var known = new Membership(_genesis, chain.Since(Epoch.Genesis));

        Assert.Equal(
            new[] { limits[0], limits[2], limits[2], limits[3] }.Select(WireLimits.MaxFrameBytes),
            Enumerable.Range(1, 4).Select(epoch => known.Enter(new Epoch(epoch)).MaxFrameBytes));
        Assert.Equal(limits[0], known.Totals.Largest);
    }

    private static List<Handover> Decoded(EpochChain chain) =>
        [.. chain.Since(Epoch.Genesis).Select(handover => HandoverCodec.TryDecode(HandoverCodec.Encode(handover))!)];

    private static long AllocatedBy(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private Genesis Reloaded() => GenesisFile.Decode("genesis.json", GenesisFile.Encode(_genesis));

    private EpochChain Aged(int epochs) => Enumerable.Range(0, epochs)
        .Aggregate(EpochChain.Of(_genesis), (chain, _) => chain.EndAt(new Height(5), NextEpoch.Draft(chain.Latest), _signers));
}
