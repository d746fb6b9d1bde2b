using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>Runs random commands on a state that never stops, and on a replica that restarts and changes between memory and disk.</summary>
public sealed class QuotaRecountTests
{
    private const long Quota = 64 * 1024;

    [Theory]
    [Trait("Run", "long")]
    [InlineData("kv", true, false)]
    [InlineData("kv", false, true)]
    [InlineData("typed", true, true)]
    [InlineData("typed", false, false)]
    [InlineData("events", true, false)]
    [InlineData("events", false, true)]
    public void Usage_equals_a_recount_after_random_commands_epochs_restarts_and_restores(string kind, bool isPaged, bool hasOlderEntries)
    {
        var (random, chain, refusals) = (new Random(kind.Length), new QuotaChain(hasOlderEntries ? null : Quota, isPaged), 0);
        var subject = new QuotaSubject(kind, () => chain.Now);
        var steady = chain.NewState(subject.NewMachine());
        using var replica = new StateReplica(new MemoryDisk(), chain.Limits) { NewState = chain.NewState, BatchCommands = 5 };
        replica.Start(isOnDisk: true, subject.NewMachine());

        foreach (var nextQuota in (long?[])[Quota, null, 2 * Quota, Quota, Quota])
        {
            for (var step = 0; step < 80; step++)
            {
                var (member, item, bytes) = (random.Next(QuotaChain.Members), random.Next(80), random.Next(20, 12_000));
                var command = random.Next(5) switch { 0 => subject.Delete(item), 1 or 2 => subject.Other(item, bytes), _ => subject.Write(item, bytes) };
                var block = chain.Next(member, command);
                var result = QuotaRuleTests.ResultOf(steady.Execute(block));
                Assert.Equal(result, QuotaRuleTests.ResultOf(replica.Commit(block)));
                refusals += subject.IsRefusal(result) ? 1 : 0;
                Assert.False(chain.Limits.StorageQuota is null && subject.IsRefusal(result));
                if (block.Height.Number % 64 == 0)
                    Assert.Equal(steady.Digest(), DigestAfterRestore(replica, chain, subject, isOnDisk: random.Next(2) == 0));
                if (random.Next(30) == 0)
                    replica.Start(isOnDisk: random.Next(2) == 0, subject.NewMachine());
                AssertRecount(replica.State.Stored!.Store, kind, hasOlderEntries);
            }

            steady.Execute(chain.SetQuota(nextQuota));
            replica.Commit(chain.Last);
        }

        Assert.Equal(steady.Digest(), replica.State.Digest());
        Assert.InRange(refusals, 10, 300);
    }

    private static Digest DigestAfterRestore(StateReplica peer, QuotaChain chain, QuotaSubject subject, bool isOnDisk)
    {
        using var fresh = new StateReplica(new MemoryDisk(), chain.Limits) { NewState = chain.NewState };
        fresh.Start(isOnDisk, subject.NewMachine());
        if (chain.Limits.PagedCheckpoints)
            PageFetchTests.Fetch(fresh, peer);
        else
            fresh.Store.Snapshots.Write(peer.Newest, new ReadOnlySequence<byte>(peer.Store.Snapshots.ReadAll(peer.Newest.Digest)!));
        Assert.True(fresh.TryRestore(peer.Newest));
        Assert.Equal(QuotaChain.UsageIn(peer.State), QuotaChain.UsageIn(fresh.State));
        return fresh.State.Digest();
    }

    private static void AssertRecount(EntryStore store, string kind, bool hasOlderEntries)
    {
        if (store.Ledger?.Usage() is not { } recorded)
            return;
        using var entry = store.Stored.OpenCursor();
        entry.Seek(StorageLedger.Key);
        var (trailer, counted) = (PayerTrailer.OfLedger(entry.Value), new long[recorded.Count]);
        for (entry.Next(); entry.IsValid; entry.Next())
        {
            var shares = new List<PaidShare>();
            var size = StorageLedger.EntryBytes + entry.Key.Length + trailer.Split(entry.Value, shares);
            // Of a typed state machine's own entries, only indexes and timers are charged.
            var due = kind == "typed" && entry.Key is [0, not ((byte)'i' or (byte)'t'), ..] ? 0 : size;
            Assert.InRange(shares.Sum(share => share.Bytes), hasOlderEntries ? 0 : due, due);
            shares.ForEach(share => counted[share.Account] += share.Bytes);
        }

        Assert.Equal(counted, recorded.Select(member => member.Bytes));
    }
}
