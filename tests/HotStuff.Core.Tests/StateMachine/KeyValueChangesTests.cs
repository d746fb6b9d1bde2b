using System.Buffers;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

public sealed class KeyValueChangesTests
{
    private readonly KeyValueStore _store = new();

    [Fact]
    public void A_page_has_the_changes_of_a_prefix_between_two_positions()
    {
        Apply(1, KeyValueCommand.Put("a1"u8, "old"u8));
        Apply(2, KeyValueCommand.Increment("a2"u8, 5), KeyValueCommand.Put("b"u8, "other"u8), KeyValueCommand.Delete("a3"u8));
        Apply(3, KeyValueCommand.PutIfAbsent("a1"u8, "no"u8), KeyValueCommand.Delete("a1"u8));
        Apply(4, KeyValueCommand.Put("a1"u8, "late"u8));

        var page = Ask(after: 1, upTo: 3)!;

        Assert.Null(page.Reached);
        Assert.Equal(
            ["2 a2 5", "3 a1 removed"],
            page.Changes.Select(one => $"{one.Place.Height} {Encoding.UTF8.GetString(one.Key)} {Encoding.UTF8.GetString(one.Value ?? [.. "removed"u8])}"));
    }

    [Fact]
    public void Changes_beyond_64_MiB_are_evicted_oldest_first_and_pages_end_early()
    {
        for (var height = 1; height <= 1200; height++)
            Apply(height, KeyValueCommand.Put("a"u8, new byte[60_000]));

        Assert.Null(Ask(after: 100, upTo: 1200));
        Assert.Equal(new ChangePlace(305, 0), Ask(after: 300, upTo: 1200)!.Reached);
    }

    [Fact]
    public void A_restored_store_has_only_later_changes()
    {
        Apply(1, KeyValueCommand.Put("a"u8, "1"u8));

        ((IStoredMachine)_store).OnRestored(new Height(5));

        Assert.Null(Ask(after: 4, upTo: 5));
        Assert.Empty(Ask(after: 5, upTo: 9)!.Changes);
    }

    [Fact]
    public void As_a_command_the_change_query_stays_malformed_for_compatibility() =>
        Assert.Equal([(byte)KeyValueStatus.BadCommand], Apply(1, Query("a", 0, 1)));

    [Fact]
    public void A_topic_has_the_bytes_that_every_replica_reads() =>
        Assert.Equal("07" + new string('0', 40) + "61", Convert.ToHexString(ChangesQuery.TopicOf([(byte)'a'])));

    [Fact]
    public void A_client_watches_only_within_its_scope()
    {
        var grant = ClientGrant.Create(
            default, new byte[32], new byte[32], "ann", ClientRights.Read, "ab", DateTimeOffset.UnixEpoch.AddYears(99), _ => new(new byte[64]));

        Assert.Null(_store.WhyDenied(grant, Query("abc", 0, 1), isQuery: true));
        Assert.NotNull(_store.WhyDenied(grant, Query("a", 0x6162_0000_0000_0000, 1), isQuery: true));
    }

    private static byte[] Query(string prefix, long after, long upTo) =>
        new ChangesQuery(Encoding.UTF8.GetBytes(prefix), ChangePlace.EndOf(new Height(after)), upTo).Write();

    private byte[] Apply(long height, params byte[][] commands)
    {
        var results = new ArrayBufferWriter<byte>();
        foreach (var (position, command) in commands.Index())
            ((IStateMachine)_store).Apply(new CommandContext { Height = new Height(height), Position = position }, command, results);
        return results.WrittenSpan.ToArray();
    }

    private ChangesPage? Ask(long after, long upTo)
    {
        var answer = new ArrayBufferWriter<byte>();
        _store.Query(Query("a", after, upTo), answer);
        return KeyValueChanges.TryReadPage(answer.WrittenSpan);
    }
}
