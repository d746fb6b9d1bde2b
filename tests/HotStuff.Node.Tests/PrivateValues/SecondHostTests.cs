namespace HotStuff.PrivateValues.Tests;

public sealed class SecondHostTests
{
    [Fact]
    public async Task A_host_learns_of_an_erasure_that_another_has_confirmed_just_before_it_left()
    {
        await using var world = new ValueWorld();
        world.Nodes[1] = new NodePlace("b.example", TestAuthorities.OwnerOf("beta"), HasLeft: false);
        var (alpha, first) = (await world.StartAsync("alpha"), await world.StartAsync("beta@1"));
        var value = await alpha.StoreAsync("passport", "beta");
        await world.SettleAsync();
        var second = await world.StartAsync("beta");
        await alpha.SendAsync(new ValueWorld.Discard(value.Id));
        await second.WorkAsync();
        await alpha.WorkAsync();
        await world.StopAsync("beta");
        Assert.Equal(["beta@1"], world.PlacesOf("passport"));

        await world.SettleAsync(secondsPerRound: 60);

        Assert.Empty(world.PlacesOf("passport"));
        Assert.Empty(first.Problems);
    }

    [Fact]
    public void A_contact_of_no_replica_does_not_displace_the_host_that_is_leaving()
    {
        var hosts = new MemberHosts(() => 0, replica => replica.Index == 1 ? new NodePlace("b.example", "beta", HasLeft: false) : null);
        Contact[] contacts = [new(1, "active", Replica: 1), new(1, "leaving", IsLeaving: true), new(1, "stray", Replica: 98)];

        var asked = hosts.SourcesOf(new Peer("beta", "beta", [.. contacts]), self: "alpha");

        Assert.Equal(["active", "leaving"], asked.Select(source => source.Contact.Fingerprint));
    }
}
