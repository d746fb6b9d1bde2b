using HotStuff.Typed;

namespace HotStuff.Released.Tests;

public sealed record RaisePrice(Guid Lot, int Cents) : ICommand<Lot>;
public sealed record Appraise(string Item) : IQuery<int>;

/// <summary>The service of the typed chain of 0.6.0, whose version 2 has limits. It wrote that chain, so it must not change.</summary>
public class LimitedAuctionHouse : AuctionHouse
{
    public override string StateMachineName => "auctions";

    public override int LatestVersion => 2;

    public override TimeSpan ResponseRetentionIn(int version) => version >= 2 ? TimeSpan.FromHours(1) : base.ResponseRetentionIn(version);

    public override long MaxTableOperationsIn(int version) => version >= 2 ? 11 : base.MaxTableOperationsIn(version);

    /// <summary>Makes one read, and one write for each cent.</summary>
    public Lot Apply(RaisePrice raise)
    {
        var lot = Lots[raise.Lot];
        for (var i = 0; i < raise.Cents; i++)
            Lots[lot.Id] = lot = lot with { Cents = lot.Cents + 1 };
        return lot;
    }

    public int Query(Appraise appraise) => ValueOf(appraise.Item);

    /// <summary>In the program that wrote the chain, an override never returned.</summary>
    protected virtual int ValueOf(string item) => item.Length;
}
