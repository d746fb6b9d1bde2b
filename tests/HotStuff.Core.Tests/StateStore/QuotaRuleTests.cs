using HotStuff.StateMachine;
using HotStuff.StateMachine.Events;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class QuotaRuleTests
{
    private const int Quota = 64 * 1024;

    // An entry with a key of one byte.
    private const int Overhead = StorageLedger.EntryBytes + 1;

    private QuotaChain _chain = null!;
    private QuotaSubject _subject = null!;
    private ReplicatedState _state = null!;

    public static TheoryData<string> Kinds => ["kv", "typed", "events"];

    private long[] Usage => QuotaChain.UsageIn(_state);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_full_member_is_refused_until_it_deletes_and_others_continue(string kind)
    {
        Start(kind, Quota);
        Succeeds(0, _subject.Write(1, 40_000));
        var before = Usage;

        IsRefused(0, _subject.Write(2, 40_000));
        Assert.Equal(before, Usage);
        Assert.EndsWith("QuotaExceeded", (string?)Assert.Single(_state.Inspector.Refusals(null, new Paging(5)).Items)["code"], StringComparison.Ordinal);
        Succeeds(1, _subject.Write(3, 40_000));
        Succeeds(0, _subject.Delete(1));
        Succeeds(0, _subject.Write(2, 40_000));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_member_far_above_a_lowered_quota_deletes_its_own_older_and_foreign_items(string kind)
    {
        Start(kind, quota: null);
        Succeeds(0, _subject.Write(0, 1000));
        _state.Execute(_chain.SetQuota(100 * Quota));
        for (var item = 1; item < 9; item++)
            Succeeds(item == 1 ? 1 : 0, _subject.Write(item, 50_000));
        _state.Execute(_chain.SetQuota(Quota));

        IsRefused(0, _subject.Write(9, 100));
        for (var item = 0; item < 9; item++)
            Succeeds(0, _subject.Delete(item));
        Succeeds(0, _subject.Write(9, 50_000));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_chain_without_a_quota_stores_nothing_for_it(string kind)
    {
        Start(kind, quota: null);
        Succeeds(0, _subject.Write(1, 100));

        Assert.Same(_state.Stored!.Store.Stored, _state.Stored.Store.Entries);
        Assert.Contains("--storage-quota", Assert.Throws<InspectionException>(() => _state.Inspector.Storage()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_member_pays_only_for_what_it_adds_to_a_shared_entry()
    {
        Start("kv", Quota);
        Succeeds(0, _subject.Write(1, 50_000));
        Succeeds(1, _subject.Write(1, 50_010));
        Succeeds(2, _subject.Write(1, 50_030));
        Assert.Equal([Overhead + 50_000, 10, 20], Usage);
        Assert.Equal([(50_065, 76), (20, 0), (10, 0)], _state.Inspector.Storage().Items.Select(item => ((long)item["usedBytes"]!, (long)item["percent"]!)));

        Succeeds(1, _subject.Write(1, 50_015));
        Assert.Equal([Overhead + 50_000, 0, 15], Usage);
        Succeeds(1, _subject.Delete(1));
        Assert.Equal([0, 0, 0], Usage);
    }

    [Fact]
    public void Every_write_of_the_key_value_store_is_refused_from_the_first_byte_beyond_the_quota()
    {
        Start("kv", Quota);
        Succeeds(0, _subject.Write(1, 1));
        Succeeds(0, _subject.Write(2, Quota - (2 * Overhead) - 1));

        IsRefused(0, _subject.Write(1, 2));
        IsRefused(0, KeyValueCommand.CompareAndSwap("1"u8, [0], [0, 0]));
        IsRefused(0, KeyValueCommand.Increment("n"u8, 1));
        Succeeds(0, KeyValueCommand.CompareAndSwap("1"u8, [0], [7]));
    }

    [Fact]
    public void A_value_that_imitates_a_trailer_is_returned_whole_and_refunds_nobody()
    {
        Start("kv", quota: null);
        Succeeds(1, _subject.Write(2, 1000));
        _state.Execute(_chain.SetQuota(Quota));
        Succeeds(0, _subject.Write(1, 100));
        _state.Stored!.Store.Stored.TryGet("1"u8, out var stored);
        var forged = stored.ToArray();

        Succeeds(1, KeyValueCommand.Put("2"u8, forged));
        var all = KeyValueResult.TryRead(Run(1, KeyValueCommand.Scan([], [], 10)))!.Entries;
        Succeeds(1, _subject.Delete(2));

        Assert.Equal([new byte[100], forged], all.Select(entry => entry.Value.ToArray()));
        Assert.Equal([Overhead + 100, 0, 0], Usage);
    }

    [Fact]
    public void A_timer_runs_beyond_the_quota_and_is_charged_to_the_member_that_set_it()
    {
        Start("typed", Quota);
        Succeeds(0, _subject.Call(new PadLater(1, 3 * Quota)));
        Succeeds(1, _subject.Delete(2));
        Succeeds(0, _subject.Delete(2));
        Succeeds(2, _subject.Call(new PadLater(3, 1000)));
        Succeeds(1, _subject.Delete(2));

        Assert.True(Usage is [> 3 * Quota, 0, > 1000]);
        IsRefused(0, _subject.Call(new PadLater(2, 1)));
    }

    [Fact]
    public void Commands_that_do_not_enlarge_the_state_may_use_twice_the_quota()
    {
        Start("typed", Quota);
        for (var member = 0; member < 3; member++)
            Succeeds(member, _subject.Write(member, 50_000));

        Succeeds(0, _subject.Call(new MoveNote(1, 11)));
        IsRefused(0, _subject.Call(new MoveNote(2, 12)));
        Succeeds(0, _subject.Call(new MoveNote(0, 10)));
    }

    [Fact]
    public void A_full_member_uses_its_leases_but_creates_none()
    {
        Start("events", 2 * Quota);
        Succeeds(0, Acquire("old", "a"));
        Succeeds(0, _subject.Write(1, 40_000));
        Succeeds(0, _subject.Write(2, 40_000));
        _state.Execute(_chain.SetQuota(Quota));

        Succeeds(0, Release("old"));
        Succeeds(0, Acquire("old", "successor"));
        IsRefused(0, Acquire("new", "a"));
        IsRefused(0, Release("new"));

        static byte[] Acquire(string lease, string holder) => [.. QuotaSubject.Event(EventOperation.Acquire, lease).Text(holder).Number(1).Number(0).Span];
        static byte[] Release(string lease) => [.. QuotaSubject.Event(EventOperation.Release, lease).Text("a").Span];
    }

    [Fact]
    public void A_refused_write_of_events_uses_up_its_upload()
    {
        Start("events", Quota);
        var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[80_000]).Span;
        Succeeds(0, [.. QuotaSubject.Event(EventOperation.Upload, "u").Number(0).Bytes(events[..40_000]).Span]);

        IsRefused(0, [.. QuotaSubject.Event(EventOperation.Append, "a").Text("w").Number(0).Text("u").Number(40_000).Bytes(events[40_000..]).Span]);
        Assert.Equal([0, 0, 0], Usage);
    }

    internal static byte[] ResultOf(IReadOnlyList<BatchResults> results)
    {
        byte[] last = [];
        foreach (var result in results[0])
        {
            Assert.Equal(CommandStatus.Executed, result.Status);
            last = result.Result.ToArray();
        }

        return last;
    }

    private void Start(string kind, long? quota)
    {
        _chain = new QuotaChain(quota);
        _subject = new QuotaSubject(kind, () => _chain.Now);
        _state = _chain.NewState(_subject.NewMachine());
    }

    private byte[] Run(int member, byte[] command) => ResultOf(_state.Execute(_chain.Next(member, command)));

    private void Succeeds(int member, byte[] command) => Assert.True(_subject.IsSuccess(Run(member, command)));

    private void IsRefused(int member, byte[] command) => Assert.True(_subject.IsRefusal(Run(member, command)));
}
