using System.Buffers;
using System.Text;
using HotStuff.Typed.Tests.Members;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

public sealed class ChangeFilterTests
{
    private static readonly ClientGrant Alpha = Grant("api", ClientRights.Read, authority: 1);
    private static readonly ClientGrant Beta = Grant("api", ClientRights.Read, authority: 2);
    private static readonly ClientGrant Gamma = Grant("api", ClientRights.Read, authority: 3);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public void A_replica_sends_no_byte_of_a_hidden_change_but_its_number_height_and_time(int format)
    {
        var page = PageFor(Gamma, AfterPayment(format), default);

        Assert.Equal(2 + (3 * (8 + 4 + 1 + 8 + 8)), page.Length);
        Assert.Equal([(1L, true), (2L, true), (3L, true)], ChangesIn(page).Select(change => (change.Number, change.IsHidden)));
    }

    [Fact]
    public void Each_party_sees_the_payment_with_only_its_own_row()
    {
        var page = PageFor(Beta, AfterPayment(), default);

        var change = ChangesIn(page)[2];
        Assert.True(change.Is<Pay>(out var pay));
        Assert.Equal((777L, Alpha.Owner), (pay.Cents, change.Caller!.Authority));
        Assert.True(Assert.Single(change.Rows!).Is<string, Account>("accounts", out var name, out var account));
        Assert.Equal(("b", new Account(Beta.Owner, 777)), (name, account));
        Assert.DoesNotContain("-777", Encoding.ASCII.GetString(page), StringComparison.Ordinal);
    }

    [Fact]
    public void A_position_is_valid_under_every_filter_and_detects_another_history()
    {
        var accounts = AfterPayment();
        var restored = AfterPayment(time: Start + 1);

        Assert.All([null, Beta, Gamma], (ClientGrant? from) =>
        {
            var position = ChangesIn(PageFor(from, accounts, default))[2].Position;
            Assert.All([null, Beta, Gamma], (ClientGrant? to) => Assert.Empty(ChangesIn(PageFor(to, accounts, position))));
            Assert.Equal([(byte)AnswerKind.OtherHistory], PageFor(from, restored, position));
        });
    }

    [Fact]
    public void A_pushed_page_has_the_same_filter_as_a_query_and_only_the_next_block()
    {
        var (accounts, page) = (AfterPayment(), new ArrayBufferWriter<byte>());
        var expected = PageFor(Beta, accounts, default);
        accounts.Run(Command(4, "Open", """{"account":"c"}"""), height: 5, grant: Beta);
        var feed = (IChangeFeed)accounts;

        Assert.True(feed.FiltersFor(Beta));
        Assert.Null(feed.WriteNextPage([(byte)RequestKind.Tick], after: default, Beta, page));
        Assert.Equal((1L, 5L), (feed.WriteNextPage(PageRequest.Topic, after: default, Beta, page)!.Value.Number, feed.LastChanged.Number));
        Assert.Equal(expected, page.WrittenSpan.ToArray());
    }

    [Fact]
    public void A_grant_with_a_scope_may_read_a_feed_that_has_a_filter()
    {
        var scoped = Grant("api", ClientRights.Read, scope: "other", authority: 2);
        var accounts = AfterPayment();

        Assert.Null(accounts.WhyDenied(scoped, new PageRequest(0, 0, 0).Write(), isQuery: true));
        Assert.All(ChangesIn(PageFor(scoped, accounts, default)), change => Assert.True(change.IsHidden));
    }

    [Fact]
    public void The_example_in_the_manual_is_the_one_that_is_tested()
    {
        string[] files = ["Support/Accounts.cs", "Support/Gifts.cs", "RightsTests.cs", "ReceiptTests.cs"];
        var source = files.Select(file => $"Node.Tests/Typed/{file}").Append("PublicApi.Tests/Samples/ParticipantTests.cs")
            .SelectMany(file => Checkout.Read($"tests/HotStuff.{file}").Split('\n')).Select(line => line.Trim()).ToList();

        var pages = Checkout.Read("docs/build/rights.md") + Checkout.Read("docs/build/receipts.md");
        var shown = pages.Split("```csharp").Skip(1).SelectMany(block => block.Split("```")[0].Split('\n')).ToList();

        Assert.NotEmpty(shown);
        Assert.All(shown, line => Assert.Contains(line.Trim(), source));
    }

    private static IStateMachine AfterPayment(int format = Latest.Format, long time = Start)
    {
        IStateMachine accounts = new Accounts();
        accounts.Run(Command(1, "Open", """{"account":"a"}"""), time, grant: Alpha, format: format);
        accounts.Run(Command(2, "Open", """{"account":"b"}"""), time, grant: Beta, format: format);
        accounts.Run(Command(3, "Pay", """{"from":"a","to":"b","cents":777}"""), time, grant: Alpha, format: format);
        return accounts;
    }

    private static byte[] PageFor(ClientGrant? grant, IStateMachine machine, ChangePosition after)
    {
        var page = new ArrayBufferWriter<byte>();
        machine.Query(new QueryContext { Grant = grant }, new PageRequest(after.Number, 0, long.MaxValue, after.History).Write(), page);
        return page.WrittenSpan.ToArray();
    }

    private static List<Change> ChangesIn(byte[] page)
    {
        Assert.Equal(AnswerKind.Answer, (AnswerKind)page[0]);
        return Journal.TryReadPage(page.AsSpan(1))!.Value.Changes;
    }
}
