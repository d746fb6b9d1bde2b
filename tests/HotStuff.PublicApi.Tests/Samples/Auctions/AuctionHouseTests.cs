using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace Auctions.Tests;

public sealed class AuctionHouseTests
{
    private static readonly string[] Owners = ["alpha", "beta"];

    [Fact]
    public async Task The_highest_bid_wins_when_the_time_is_over()
    {
        var clock = new TestClock();
        await using var chain = new InMemoryClient(new RunTwice(() => new AuctionHouse()), clock: clock);
        var (alpha, beta) = (new TypedClient(chain.As("alpha")), new TypedClient(chain.As("beta")));
        var lot = await alpha.SendAsync(new OpenLot("vase", LeastCents: 100, Seconds: 60));
        await beta.ForUser("ann").SendAsync(new PlaceBid(lot.Id, 200));

        clock.Advance(TimeSpan.FromSeconds(60));
        var late = await Assert.ThrowsAsync<RefusedException>(() => beta.SendAsync(new PlaceBid(lot.Id, 300)));

        Assert.True(late.Is(Problem.Closed));
        Assert.Equal(lot with { Cents = 200, Bidder = "beta/ann", Buyer = "beta", IsClosed = true }, await alpha.ReadAsync(new GetLot(lot.Id)));
    }

    [Fact]
    public async Task Bids_continue_while_a_replica_loses_its_disk()
    {
        await using var cluster = await TestCluster.CreateAsync<AuctionHouse>(new() { Chain = ChainOptions.Default, Authorities = Owners });
        var house = new TypedClient(cluster.As("alpha"));
        var lot = await house.SendAsync(new OpenLot("vase", LeastCents: 100, Seconds: 3600));
        await cluster.KillAsync(3, loseDisk: true);
        await house.SendAsync(new PlaceBid(lot.Id, 200));
        await cluster.StartAsync(3);
        await cluster.WhenSameStateAsync();
        Assert.Equal(200, (await house.QueryAsync(new GetLot(lot.Id))).Cents);
    }

    [Fact]
    public void Released_versions_keep_their_commands_and_rows() => Contract.Check(new AuctionHouse());

    [Fact]
    public void No_accepted_bid_is_lost_whatever_the_faults() =>
        FaultSimulation.Run(() => new AuctionHouse(), () => new Bidders(), new() { Authorities = Owners, Seeds = 4 });

    private sealed class Bidders : IWorkload
    {
        private readonly Dictionary<Guid, long> _highestAccepted = [];

        public async Task RequestAsync(TypedClient client, Random random)
        {
            var lot = _highestAccepted.Count == 0 || random.Next(4) == 0
                ? await client.As("alpha").SendAsync(new OpenLot("vase", LeastCents: 100, Seconds: random.Next(1, 5)))
                : await client.As("beta").SendAsync(new PlaceBid(_highestAccepted.Keys.Last(), random.Next(1000)));
            _highestAccepted[lot.Id] = Math.Max(lot.Cents, _highestAccepted.GetValueOrDefault(lot.Id));
        }

        public async Task CheckAsync(TypedClient client)
        {
            foreach (var (lot, cents) in _highestAccepted.ToList())
                Assert.InRange((await client.As("alpha").ReadAsync(new GetLot(lot))).Cents, cents, long.MaxValue);
        }
    }
}
