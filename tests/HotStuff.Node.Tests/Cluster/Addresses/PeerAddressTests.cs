using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Cluster.Tests.DraftingChain;

namespace HotStuff.Cluster.Tests;

/// <summary>Which notices count, and which peer gets an address that several claim.</summary>
public sealed class PeerAddressTests
{
    private static readonly PeerAddress Self = new(new ReplicaId(9), "self", 1);
    private static readonly Validator Listed = Current.Validators[3];

    private readonly AddressClaims _claims = new();
    private readonly Clock _clock = new();

    [Fact]
    public void An_address_notice_expires_with_its_key_even_if_it_is_dated_far_ahead()
    {
        var epoch = Current;
        var addresses = new NodeAddresses(_ => epoch, _clock);
        addresses.Take(Notice(SignerOf(3), "thief.example", year: 2100));
        Assert.Equal("thief.example", addresses.Present(Listed).Address.Host);

        var keys = ReplicaKeys.Create(Current, Listed.Replica);
        epoch = NextEpoch.Draft(Current, Current.Validators.SetItem(3, keys.Describe(Listed.Address))).Configuration;
        _clock.Now += NodeAddresses.MovePause;
        addresses.Take(Notice(SignerOf(3), "thief.example", year: 2101));

        Assert.Equal(Listed, addresses.Present(Listed));
        Assert.Empty(addresses.Exchange(new AddressNotices()).Encoded);
        addresses.Take(Notice(keys.CreateSigner(), "owner.example", year: 2026));
        Assert.Equal("owner.example", addresses.Present(Listed).Address.Host);
    }

    [Fact]
    public void A_validator_cannot_make_the_others_update_their_links_all_the_time()
    {
        var moves = 0;
        var addresses = new NodeAddresses(_ => Current, _clock) { Moved = _ => moves++ };

        for (var i = 0; i < 20; i++, _clock.Now += NodeAddresses.MovePause / 10)
            addresses.Take(Notice(SignerOf(3), $"host{i}.example", 2026 + i));

        Assert.Equal(2, moves);
    }

    [Fact]
    public void A_member_keeps_its_listed_address_until_it_moves_away()
    {
        Assert.Equal("r0 a, r2 c", Assign(Claim(0, "a", "C"), Claim(2, "c", "c")));
        Assert.False(_claims.NextTurn(_ => false));

        Assert.Equal("r0 c, r2 x", Assign(Claim(0, "a", "c"), Claim(2, "c", "x")));
        Assert.Equal("r0 a", Assign(Claim(0, "a", "self")));
    }

    [Fact]
    public void A_former_validator_does_not_keep_the_address_of_its_replacement() =>
        Assert.Equal("r4 d", Assign(Claim(3, "d", "d") with { IsMember = false }, Claim(4, "d", "d")));

    [Fact]
    public void A_later_claim_does_not_displace_a_peer_that_has_proved_its_key()
    {
        Assign(Claim(0, "a", "a"), Claim(2, "c", "x"));

        Assert.Equal("r0 a, r2 x", Assign(Claim(0, "a", "x"), Claim(2, "c", "x")));
        Assert.False(_claims.NextTurn(_ => true));
    }

    [Fact]
    public void An_earlier_claim_delays_a_new_replica_for_one_turn()
    {
        AddressClaim[] claims = [Claim(0, "a", "e"), Claim(4, "e", "e") with { IsMember = false }];
        Assert.Equal("r0 e", Assign(claims));

        Assert.True(_claims.NextTurn(_ => false));

        Assert.Equal("r0 a, r4 e", Assign(claims));
    }

    private static AddressNotice Notice(IReplicaSigner signer, string host, int year) => AddressNotice.Create(
        signer, Current.ChainId, Listed.Address with { Host = host }, new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private static AddressClaim Claim(int replica, string listed, string wanted) =>
        new(new(new(replica), listed, 1), new(new(replica), wanted, 1), IsMember: true);

    private string Assign(params AddressClaim[] claims) =>
        string.Join(", ", _claims.Assign(Self, claims).Select(peer => $"{peer.Replica} {peer.Host}"));

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
