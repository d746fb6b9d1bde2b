using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>Notices in which replicas announce their addresses.</summary>
public sealed class AddressNoticeTests
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain = KeyGenerator.Create("test", 4);
    private static readonly IIdentityKeys Keys = EpochConfiguration.Of(Chain.Genesis).Identities;
    private static readonly ReplicaAddress Moved = Chain.Genesis.Validators[2].Address with { Host = "new.example" };

    [Fact]
    public void A_notice_round_trips_and_needs_the_signature_of_its_replica()
    {
        var notice = Say(2, 7);
        var read = AddressNotice.TryDecode(notice.Encode())!;

        Assert.Equal((new ReplicaId(2), Moved, 7), (read.Replica, read.Address, read.Number));
        Assert.True(read.IsSigned(Chain.Genesis.ChainId, Keys));
        Assert.False(read.IsSigned(default, Keys));
        Assert.False((read with { Replica = new ReplicaId(1) }).IsSigned(Chain.Genesis.ChainId, Keys));
        Assert.False((read with { Number = 8 }).IsSigned(Chain.Genesis.ChainId, Keys));
        Assert.False((read with { Address = Moved with { Host = "evil.example" } }).IsSigned(Chain.Genesis.ChainId, Keys));
    }

    [Fact]
    public void Invalid_bytes_do_not_decode_as_a_notice()
    {
        var encoded = Say(2, 7).Encode();
        Assert.All(Enumerable.Range(0, encoded.Length), length => Assert.Null(AddressNotice.TryDecode(encoded.AsMemory(0, length))));
        Assert.Null(AddressNotice.TryDecode((byte[])[.. encoded, 0]));
        Assert.Null(AddressNotice.TryDecode((Say(2, 7) with { Address = Moved with { Host = "a/b" } }).Encode()));
    }

    [Fact]
    public void The_later_of_two_notices_wins()
    {
        var book = new AddressBook();
        var validator = Chain.Genesis.Validators[2];
        Assert.Null(book.Find(validator));

        Assert.True(book.Take(Say(2, 7), validator.IdentityKey));
        Assert.False(book.Take(Say(2, 6) with { Address = validator.Address }, validator.IdentityKey));
        Assert.Equal(Moved, book.Find(validator)?.Address);
        Assert.True(book.Take(Say(2, 8) with { Address = validator.Address }, validator.IdentityKey));
        Assert.Equal(validator.Address, book.Find(validator)?.Address);
    }

    private static AddressNotice Say(int replica, long number) =>
        AddressNotice.Create(Chain.Keys[replica].CreateSigner(), Chain.Genesis.ChainId, Moved, DateTimeOffset.FromUnixTimeMilliseconds(number));
}
