using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace HotStuff.Typed.Tests;

/// <summary>A cursor tells its holder nothing about the rows that a page omits.</summary>
public sealed class CursorTests
{
    private const string OfBob = "zoe@bob.example";

    [Fact]
    public void The_cursors_of_a_filtered_listing_show_no_key_and_lead_to_its_end()
    {
        var (chain, rows, cursors) = (Filled(), new List<string>(), new List<string>());

        for (var page = PageOf(chain, cursor: null); ; page = PageOf(chain, page.Next))
        {
            rows.AddRange(page.Items);
            if (page.Next is null)
                break;
            cursors.Add(page.Next);
        }

        Assert.Equal([OfBob], rows);
        Assert.NotEmpty(cursors);
        // A key stores each byte of a text plus one.
        Assert.All(cursors, cursor => Assert.DoesNotContain(
            "ann.example", Encoding.Latin1.GetString([.. Base64Url.DecodeFromChars(cursor).Select(one => (byte)(one - 1))]), StringComparison.Ordinal));
    }

    [Fact]
    public void Replicas_give_the_same_cursor_also_after_a_restore_and_another_chain_does_not()
    {
        var (original, restored) = (new Customers(), new Customers());
        var cursor = PageOf(Filled(original), cursor: null).Next;
        ((IStateMachine)restored).Restore(original.SnapshotOf());
        var other = new Blocks(new Customers()).Next();
        other.Send(new Import());

        Assert.Equal(cursor, PageOf(Filled(), cursor: null).Next);
        Assert.Equal(cursor, PageOf(new Blocks(restored), cursor: null).Next);
        Assert.Equal(AnswerKind.NotUnderstood, KindOf(other, cursor!));
    }

    [Fact]
    public void A_caller_cannot_choose_where_a_page_starts()
    {
        var chain = Filled(format: Latest.Format);
        var cursor = Base64Url.DecodeFromChars(PageOf(chain, cursor: null).Next);

        Assert.Equal(AnswerKind.NotUnderstood, KindOf(chain, PageOf(Filled(format: 5), cursor: null).Next!));
        Assert.All(Enumerable.Range(0, cursor.Length), place =>
        {
            Assert.Equal(AnswerKind.NotUnderstood, KindOf(chain, Base64Url.EncodeToString(cursor.AsSpan(0, place + 1)) + "A"));
            byte[] changed = [.. cursor[..place], (byte)(cursor[place] ^ 1), .. cursor[(place + 1)..]];
            Assert.Equal(AnswerKind.NotUnderstood, KindOf(chain, Base64Url.EncodeToString(changed)));
        });
    }

    [Fact]
    public void A_command_continues_from_a_cursor_that_was_stored_before_the_move_to_format_6()
    {
        var chain = Filled(format: 5);
        Assert.Equal("\"customer-00@ann.example\"", Blocks.TextOf(chain.Send(new VisitNext())));

        chain.Next().Format = 6;

        Assert.Equal("\"customer-01@ann.example\"", Blocks.TextOf(chain.Send(new VisitNext())));
        Assert.Equal("\"customer-02@ann.example\"", Blocks.TextOf(chain.Send(new VisitNext())));
    }

    private static Blocks Filled(Customers? rules = null, int format = Latest.Format)
    {
        var chain = new Blocks(rules ?? new Customers(), format);
        chain.Send(new Import());
        return chain;
    }

    private static AnswerKind KindOf(Blocks chain, string cursor) => (AnswerKind)chain.Ask(Blocks.Query(new ListOfBob(cursor)))[0];

    private static TablePage<string> PageOf(Blocks chain, string? cursor) =>
        JsonSerializer.Deserialize<TablePage<string>>(Blocks.TextOf(chain.Ask(Blocks.Query(new ListOfBob(cursor)))), JsonSerializerOptions.Web)!;

    private sealed record Import : ICommand;

    private sealed record VisitNext : ICommand<string>;

    private sealed record ListOfBob(string? Cursor = null) : IQuery<TablePage<string>>;

    private sealed class Customers : TypedStateMachine
    {
        private readonly Table<string, string> _agents = new("agents");
        private readonly Table<int, string> _progress = new("progress");

        // A page ends after half of these.
        public override long MaxTableOperationsIn(int version) => 100;

        public void Apply(Import _)
        {
            for (var number = 0; number < 90; number++)
                _agents[FormattableString.Invariant($"customer-{number:d2}@ann.example")] = "ann";
            _agents[OfBob] = "bob";
        }

        public string Apply(VisitNext _)
        {
            var page = _agents.ByKey().ToPage(1, _progress.GetValueOrDefault(0), (mail, _) => mail);
            _progress[0] = page.Next!;
            return page.Items[0];
        }

        public TablePage<string> Query(ListOfBob list) =>
            _agents.ByKey().Filter((_, agent) => agent == "bob").ToPage(100, list.Cursor, (mail, _) => mail);
    }
}
