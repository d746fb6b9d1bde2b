using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

public sealed class ClientMemberTests
{
    private static readonly string Founder = new('a', 64);
    private static readonly string Later = new('b', 64);
    private static readonly ProtocolLimits Genesis = new() { TypedFormat = Latest.Format - 1, Authorities = new([Founder]) };

    [Fact]
    public void A_replaced_key_keeps_the_id_and_the_format_with_which_its_member_began()
    {
        var replaced = Next([Later]) with { Owners = new([new ListedOwner(Founder, "alpha", [Founder, Later], [])]) };

        var member = ClientMember.Of(Later, [Genesis, replaced]);

        Assert.Equal((Founder, Genesis.TypedFormat, false, true), (member.Id, member.FirstTypedFormat, member.JoinedUnnamed, member.IsAlone));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_later_member_counts_from_the_epoch_that_added_it(bool isNamed)
    {
        var named = Next([Founder, Later]) with { Owners = new([new ListedOwner(Later, "beta", [Later], [])]) };

        var member = ClientMember.Of(Later, [Genesis, isNamed ? named : Next([Founder, Later]), named]);

        Assert.Equal((Later, Latest.Format, !isNamed, false), (member.Id, member.FirstTypedFormat, member.JoinedUnnamed, member.IsAlone));
    }

    [Fact]
    public void A_key_that_no_known_epoch_has_is_not_taken_for_a_new_member() =>
        Assert.Equal(ClientFailure.Denied, Assert.Throws<HotStuffClientException>(() => ClientMember.Of(Later, [Genesis])).Reason);

    private static ProtocolLimits Next(string[] authorities) => new() { Authorities = new(authorities) };
}
