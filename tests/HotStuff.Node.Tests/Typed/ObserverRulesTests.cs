using System.Text.Json;
using HotStuff.Typed.Tests.Traced;

namespace HotStuff.Typed.Tests;

/// <summary>How the rules see an observer, on the test kit's chain in memory.</summary>
public sealed class ObserverRulesTests
{
    private readonly InMemoryClient _chain = new(new Shipments());

    [Fact]
    public async Task An_observer_traces_an_item_and_submits_nothing()
    {
        await using var chain = new InMemoryClient(new Shipments());
        await new TypedClient(chain.As("alpha")).SendAsync(new Ship("pallet", "factory", Cents: 7));
        var regulator = new TypedClient(chain.AsObserver("regulator"));

        Assert.Equal(["factory"], await regulator.ReadAsync(new TraceItem("pallet")));
        await Assert.ThrowsAsync<HotStuffClientException>(() => regulator.SendAsync(new Ship("pallet", "shop", Cents: 1)));
    }

    [Fact]
    public void The_manual_shows_code_of_these_tests()
    {
        var sources = Checkout.Read("tests/HotStuff.Node.Tests/Typed/Support/Shipments.cs")
            + Checkout.Read("tests/HotStuff.Node.Tests/Typed/ObserverRulesTests.cs");
        var blocks = Checkout.Read("docs/build/observers.md").Split("```csharp\n")[1..].Select(rest => rest.Split("```")[0]).ToList();

        Assert.NotEmpty(blocks);
        Assert.All(blocks.SelectMany(block => block.Split('\n')), line => Assert.Contains(line.Trim(), sources, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public async Task An_observer_with_the_name_of_a_member_is_neither_that_member_nor_its_user(int format)
    {
        _chain.TypedFormat = format;
        var (alpha, observer) = (new TypedClient(_chain.As("alpha")), new TypedClient(_chain.AsObserver("alpha")));
        await alpha.ForUser("ann").SendAsync(new Ship("pallet", "factory", 7));

        Assert.Equal(7, await alpha.ForUser("ann").ReadAsync(new GetPrice("pallet")));
        await AssertDeniedAsync(observer.ForUser("ann").ReadAsync(new GetPrice("pallet")), "this is not yours");
        Assert.Equal("True observer:alpha observer:alpha", await observer.QueryAsync(new WhoAmI()));
        Assert.Equal(["alpha"], (await observer.GetOwnersAsync()).Select(owner => owner.Name));
    }

    [Fact]
    public async Task No_grant_makes_a_member_an_observer()
    {
        var pretender = new TypedClient(_chain.As("alpha", name: "observer:alpha"));
        var decoded = ClientGrant.TryDecode(ClientGrant.OfObserver("alpha").Encoded)!;

        await AssertDeniedAsync(pretender.ReadAsync(new TraceItem("pallet")), "this is not yours");
        Assert.False(decoded.IsObserver);
        // Rules may store a grant in a row, whose bytes must stay the same.
        Assert.DoesNotContain("IsObserver", JsonSerializer.Serialize(decoded), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_observer_reads_positions_and_copies_without_adding_a_block()
    {
        await new TypedClient(_chain.As("alpha")).SendAsync(new Ship("pallet", "factory", 7));
        var observer = new TypedClient(_chain.AsObserver());
        var copy = new TableCopy();

        var (_, position) = await observer.ReadWithNumberAsync(new TraceItem("pallet"));
        await copy.FollowAsync(_chain.AsObserver(), update => update.IsConsistent);

        Assert.Equal(position, (await observer.ChangesAsync().FirstAsync()).Position);
        Assert.Equal(position, await observer.PositionOfAsync(position.Number));
        Assert.Single(copy.Rows);
        Assert.Equal(1, (await observer.QueryOwnReplicaAsync(new WhoAmI())).Height);
        await AssertDeniedAsync(observer.ReadWithReceiptAsync(new WhoAmI()), "", ClientFailure.NoProof);
    }

    private static async Task AssertDeniedAsync(Task request, string text, ClientFailure reason = ClientFailure.Denied)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => request);
        Assert.Equal(reason, failure.Reason);
        Assert.Contains(text, failure.Message, StringComparison.Ordinal);
    }
}
