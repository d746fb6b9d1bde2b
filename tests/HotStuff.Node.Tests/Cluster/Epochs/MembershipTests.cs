using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>The rules of the peer table. The mutation tests run these facts against a mutant of each rule.</summary>
public sealed class MembershipTests
{
    private static readonly byte[] Message = [1];

    private readonly NamedKeys _keys = new();

    [Fact]
    public void The_keys_of_another_history_are_not_certified() => Assert.Null(Start("restore", current: 1).Certify(_keys.After("1b 1c")));

    [Fact]
    public void Certified_keys_end_when_the_replica_follows_another_history()
    {
        var misled = Start().Certify(_keys.After("same 1b"))!;

        Assert.Equal("1a Current", KeysOf(misled.Follow(_keys.After("restore").HandoverOf(Epoch.Genesis)!)!, 1));
        Assert.Equal("1a Current, 1b Certified", KeysOf(misled.Follow(_keys.After("same").HandoverOf(Epoch.Genesis)!)!, 1));
    }

    [Fact]
    public void Only_the_latest_certified_key_counts_and_only_until_the_replica_gets_there()
    {
        Assert.Equal("1a Current, 1c Certified", KeysOf(Start().Certify(_keys.After("1b 1c"))!.Certify(_keys.After("1b"))!, 1));
        Assert.Equal("1c Current", KeysOf(Start("1b 1c same").Certify(_keys.After("1b"))!.Enter(new(3)), 1));
        Assert.Null(Start("1b", current: 1).Certify(_keys.After("1b")));
    }

    [Fact]
    public void A_validator_that_left_with_the_certified_epoch_keeps_its_last_key_until_the_replica_is_beyond_it()
    {
        Assert.Equal("1a Current, 1b LeftCertified", KeysOf(Start().Certify(_keys.After("1b -1b"))!, 1));
        Assert.Equal("", KeysOf(Start("1b -1b same").Certify(_keys.After("1b -1b"))!.Enter(new(3)), 1));
    }

    [Fact]
    public void A_replaced_key_ends_when_the_new_one_is_used()
    {
        var known = Publish(Start("1b", current: 1));

        Assert.Equal(
            [true, true, false, true, true, false],
            "1a 1a 1c 1a 1b 1a".Split(' ').Select(key => known.VerifyValidator(new(1), Message, _keys[key].Sign(Message))).ToList());
    }

    [Fact]
    public void A_validator_that_left_stays_linked_for_one_epoch()
    {
        var (left, gone) = (Start("-3a", current: 1), Start("-3a same", current: 2));

        Assert.Equal(("3a Previous", "0a 1a 2a 3a"), (KeysOf(left, 3), LinksOf(left)));
        Assert.Equal(("", "0a 1a 2a"), (KeysOf(gone, 3), LinksOf(gone)));
        Assert.True(gone.Table.MaySpeak(new(3)));
    }

    [Fact]
    public void A_replica_that_is_one_epoch_behind_links_the_new_validators()
    {
        var behind = Start().Follow(_keys.After("4a").HandoverOf(Epoch.Genesis)!)!;

        Assert.Equal(("4a Latest", "0a 1a 2a 3a 4a"), (KeysOf(behind, 4), LinksOf(behind)));
    }

    [Fact]
    public void A_replica_that_is_several_epochs_behind_rejects_retired_keys()
    {
        Assert.Equal("1d Recent, 1c Recent", KeysOf(Start("1b 1c 1d", file: "1b").Certify(_keys.After("1b"))!, 1));
        Assert.Equal("1b Recent, 1c Prepared, 1d Certified", KeysOf(Start("1b same", file: "1b same 1c").Certify(_keys.After("1b same 1d"))!, 1));
    }

    [Fact]
    public void A_draft_invites_its_new_validators_until_it_is_withdrawn_or_its_number_is_taken()
    {
        var inviting = Start().Invite(_keys.After("4a").Latest);

        Assert.Equal(("4a Invited", "0a 1a 2a 3a 4a"), (KeysOf(inviting, 4), LinksOf(inviting)));
        Assert.Equal("", KeysOf(inviting.Invite(null), 4));
        Assert.False(inviting.Follow(_keys.After("same").HandoverOf(Epoch.Genesis)!)!.Table.MaySpeak(new(4)));
    }

    [Fact]
    public void A_draft_replaces_no_key_and_admits_no_observer()
    {
        Assert.Equal("1a Current", KeysOf(Start().Invite(_keys.After("1b").Latest), 1));
        Assert.Equal("", KeysOf(Start().Invite(_keys.After("o4a").Latest), 4));
    }

    [Fact]
    public void The_keys_of_the_epoch_file_count_until_the_replica_is_in_that_epoch()
    {
        Assert.Equal("1a Current, 1b Prepared", KeysOf(Start(file: "same 1b"), 1));
        Assert.Equal("1c Current", KeysOf(Start("1b 1c same", current: 3, file: "1b", self: 4), 1));
    }

    [Fact]
    public void A_recent_genesis_file_serves_as_an_epoch_file()
    {
        var recent = new Membership(_keys.Genesis.Trusting(_keys.After("1b").Since(Epoch.Genesis)), []);

        Assert.Equal("1a Current, 1b Prepared", KeysOf(recent.Start(default, Epoch.Genesis, file: null), 1));
    }

    [Fact]
    public void A_joining_replica_keeps_to_its_file_and_to_the_keys_that_the_file_replaces()
    {
        Assert.Equal("1b Joining", KeysOf(Start(file: "1b 4a", self: 4), 1));
        Assert.Equal("1b Joining, 1c Prepared", KeysOf(Start("1b", file: "1b 1c", self: 4), 1));
        Assert.Equal("0a 1a 2a 3a 4a", LinksOf(Start(file: "4a", self: 4).Invite(_keys.After("4b").Latest)));
    }

    [Fact]
    public void The_key_of_an_observer_opens_only_a_link_and_ends_with_its_epoch()
    {
        var (known, signature) = (Publish(Start("o4a")), _keys["4a"].Sign(Message));

        Assert.True(known.VerifyPeer(new(4), Message, signature));
        Assert.False(known.VerifyValidator(new(4), Message, signature));
        Assert.Equal("4a Observer", KeysOf(Start("o4a o", current: 1), 4));
        Assert.Equal("", KeysOf(Start("o4a o", current: 2), 4));
    }

    [Fact]
    public void Only_validators_link_observers()
    {
        Assert.Equal("0a 1a 2a 3a 5a", LinksOf(Start("o4a o5a", current: 1)));
        Assert.Equal("0a 1a 2a 3a", LinksOf(Start("o4a o5a", current: 1, self: 4)));
    }

    [Fact]
    public void A_node_is_an_observer_from_its_proposal_until_its_promotion_is_proposed()
    {
        Assert.True(Start(file: "o4a", self: 4).IsObserver);
        Assert.True(Start("o4a o", current: 2, self: 4).IsObserver);
        Assert.False(Start("o4a", current: 1, file: "o4a 4a", self: 4).IsObserver);
    }

    [Fact]
    public void A_validator_of_an_epoch_that_is_only_certified_may_not_speak() =>
        Assert.False(Start().Certify(_keys.After("4a"))!.Table.MaySpeak(new(4)));

    [Fact]
    public void A_peer_is_expected_at_its_latest_address()
    {
        Assert.Equal("host-1c", Start("1b 1c", file: "1b").Table.Linked[1].Address.Host);
        Assert.Equal("host-1c", Start("1b", file: "1b 1c").Table.Linked[1].Address.Host);
    }

    [Fact]
    public void Only_the_keys_of_the_last_two_proven_epochs_announce_addresses()
    {
        Assert.Null(Start().Invite(_keys.After("4a").Latest).AnnouncingEpochOf(new(4)));
        Assert.Equal(new Epoch(1), Start().Certify(_keys.After("1b -1b"))!.AnnouncingEpochOf(new(1))?.Epoch);
    }

    [Fact]
    public void A_removal_counts_before_the_replica_gets_there()
    {
        var behind = Start("-3a same");

        Assert.True(behind.HasRemoved(new(3)));
        Assert.Equal([null, new Height(5), null], Enumerable.Range(2, 3).Select(i => behind.LastHeightOf(new(i))));
        Assert.Equal(["0a", "1a", "2a"], behind.BackupKeys.Distinct().Select(_keys.NameOf));
    }

    [Fact]
    public void A_replica_enters_neither_an_earlier_epoch_nor_an_unknown_one()
    {
        Assert.Throws<InvalidOperationException>(() => Start("same", current: 1).Enter(Epoch.Genesis));
        Assert.Throws<InvalidOperationException>(() => Start().Enter(new(1)));
    }

    [Fact]
    public void A_concurrent_transition_does_not_bring_a_replaced_key_back()
    {
        var (known, draft) = (Publish(Start("1b", current: 1)), _keys.After("1b 4a").Latest);

        known.Update(now =>
        {
            known.VerifyPeer(new(1), Message, _keys["1b"].Sign(Message));
            return now.Invite(draft);
        });

        Assert.Equal(("1b Current", "4a Invited"), (KeysOf(known.Now, 1), KeysOf(known.Now, 4)));
    }

    private Membership Start(string known = "", int current = 0, string? file = null, int self = 0) =>
        new Membership(_keys.Genesis, _keys.After(known).Since(Epoch.Genesis))
            .Start(new(self), new(current), file is null ? null : _keys.After(file).Latest);

    private KnownEpochs Publish(Membership membership)
    {
        var known = new KnownEpochs(_keys.Genesis, []);
        known.Update(_ => membership);
        return known;
    }

    private string KeysOf(Membership known, int replica) =>
        string.Join(", ", known.Table.KeysOf(new(replica)).Select(key => $"{_keys.NameOf(key.PublicKey)} {key.Reason}"));

    private string LinksOf(Membership known) => string.Join(' ', known.Table.Linked.Select(node => _keys.NameOf(node.IdentityKey)));
}
