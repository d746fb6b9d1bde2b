using System.Text;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class LargeChangeTests
{
    private static readonly ClientGrant Clerk = Machines.Grant("clerk", ClientRights.Read);

    private readonly Shelves _shelves = new();

    [Theory]
    [Trait("Run", "long")]
    [InlineData(12_000, 200)]
    [InlineData(1, 2_000_000)]
    [InlineData(3, 7_000_000)]
    public async Task A_copy_follows_a_large_command_without_starting_again(int rows, int length)
    {
        await using var chain = new InMemoryClient(_shelves);
        var (client, copy) = (new TypedClient(chain), new TableCopy());
        await client.SendAsync(new Shelve(-1, 1, 1));
        await copy.FollowAsync(chain, update => update.IsConsistent);

        await client.SendAsync(new Shelve(0, rows, length));
        await client.SendAsync(new Shelve(0, rows, length, 'b'));
        await client.SendAsync(new Shelve(-1, 1, 0));
        await copy.FollowAsync(chain, update => update.Position.StartsWith("4-", StringComparison.Ordinal));

        Assert.Equal(["the copy is new"], copy.Resets);
        Assert.Equal(TableCopy.RowsOf(_shelves), copy.Rows);
    }

    [Fact]
    public async Task A_filter_applies_to_the_rows_of_a_large_change()
    {
        await using var chain = new InMemoryClient(_shelves);
        await new TypedClient(chain).SendAsync(new Shelve(0, 30, 100_000, 'c'));
        await new TypedClient(chain).SendAsync(new Shelve(0, 30, 100_000, 'x'));

        var changes = await new TypedClient(chain.As("alpha", name: "clerk")).ChangesAfterAsync(default).Take(2).ToListAsync();

        Assert.Equal(Enumerable.Repeat("shelves", 30), changes[0].Rows!.Select(row => row.Table));
        Assert.True(changes[0].IsFiltered);
        Assert.True(changes[1] is { IsHidden: true, Rows: [] });
    }

    [Fact]
    public void The_parts_of_a_hidden_change_reveal_neither_rows_nor_their_number()
    {
        var chain = new Blocks(_shelves);
        chain.Send(new Shelve(0, 30, 100_000, 'x'));

        Assert.All([0, 2, 99], index => Assert.Equal([0, 1], chain.Ask(new PartRequest(new(1, history: 0), index).Write(), Clerk)));
        Assert.Contains("xxx", Encoding.ASCII.GetString(chain.Ask(new PartRequest(new(1, history: 0), 2).Write())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_part_of_another_history_is_not_served()
    {
        var chain = new Blocks(_shelves);
        chain.Send(new Shelve(0, 30, 100_000));

        Assert.Equal([(byte)AnswerKind.OtherHistory], chain.Ask(new PartRequest(new(1, history: 1), 0).Write()));
    }

    [Fact]
    public void A_filter_that_decides_by_rows_sees_those_of_a_large_change()
    {
        var chain = new Blocks(new ByRows());
        chain.Send(new Shelve(0, 30, 100_000));

        var page = chain.Ask(new PageRequest(0, 0, long.MaxValue).Write(), Clerk);

        Assert.False(Assert.Single(Journal.TryReadPage(page.AsSpan(1))!.Value.Changes).IsHidden);
    }

    [Fact]
    public void A_replica_reads_the_parts_of_a_change_only_up_to_the_row_that_is_asked_for()
    {
        var machine = new ByRows();
        new Blocks(machine).Send(new Shelve(0, 100, 100_000));
        var rows = Journal.Find(machine.State.Store, 1)!.Rows!;
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal("shelves", rows.Select(row => row.Table).First());

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5_000_000);
        Assert.Equal("50"u8, rows[50].Key.Span);
        Assert.Equal(Enumerable.Range(0, 100), rows.Select(row => int.Parse(row.Key.Span, provider: null)));
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_feed_counts_the_parts_and_drops_them_with_their_change()
    {
        var chain = new Blocks(_shelves);

        // An hour later, the extra room for a large change has gone.
        for (var change = 0; change < 12; change++)
            chain.Next(3_600_000).Send(new Shelve(0, 1, 7_900_000));

        var clock = Clock.Read(_shelves.State.Store);
        Assert.Equal(9, clock.LastChange - clock.LastDropped);
        Assert.Equal(
            Enumerable.Range(4, 9),
            _shelves.EntriesOf().Where(entry => entry.Key is [0, (byte)OwnEntry.RowPart, ..])
                .Select(entry => (int)OwnKeys.NumberOf(entry.Key)).Distinct());
    }

    [Fact]
    public void Large_changes_in_quick_succession_get_extra_room_in_the_feed()
    {
        var chain = new Blocks(_shelves);

        for (var change = 0; change < 14; change++)
            chain.Next().Send(new Shelve(0, 1, 5_000_000));

        Assert.Equal(0, Clock.Read(_shelves.State.Store).LastDropped);
    }

    [Fact]
    public void An_export_has_the_rows_of_a_large_change()
    {
        new Blocks(_shelves).Send(new Shelve(0, 30, 100_000));

        Assert.Equal(32, MachineViews.Of(_shelves).RowsOfChange(1)?.Count);
    }

    private sealed class ByRows : TypedStateMachine
    {
        private readonly Table<int, string> _shelves = new("shelves");

        public void Apply(Shelve shelve)
        {
            foreach (var key in Enumerable.Range(shelve.First, shelve.Count))
                _shelves[key] = new string(shelve.Letter, shelve.Length);
        }

        protected override ChangeFilter ChangeFilterFor(ClientGrant grant) => new(change => change.Rows?.Count == 30, _ => true);
    }
}
