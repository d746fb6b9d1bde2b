using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>How a remaining replica gets the share key that a dealer made for the next epoch.</summary>
public sealed class RenewedKeyFileTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly IReadOnlyList<ReplicaKeys> _keys;
    private readonly MemberKeys _members;
    private readonly EpochConfiguration _next;

    public RenewedKeyFileTests()
    {
        (var genesis, _keys) = KeyGenerator.Create("test", 4, new() { Signatures = "bls" });
        var present = EpochConfiguration.Of(genesis);
        _members = MemberKeys.Make(present, genesis.Validators[..3], [(new ReplicaId(4), PortPlan.Default.Local(4))]);
        _next = NextEpoch.Draft(present, _members.Validators, commitments: _members.Commitments).Configuration;
        ReplicaKeyFile.Save(KeyFile, _keys[1]);
    }

    private string KeyFile => _directory.File("replica-1.key");

    private string ShareFile => RenewedKeyFile.ShareFileOf(_directory.File("next.json"), new ReplicaId(1));

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_identity_key_and_the_dealt_share_make_the_new_key_file()
    {
        _members.Shares[1].Save(ShareFile);

        var renewed = RenewedKeyFile.Complete(KeyFile, _next, ShareFile);

        Assert.Equal($"{KeyFile}.next", renewed);
        using var signer = ReplicaKeyFile.Load(renewed!, _next);
        Assert.Equal(Ed25519Keys.PublicKeyOf(_keys[1].IdentitySecret), signer.IdentityKey);
        Assert.False(File.Exists(ShareFile));
        Assert.Null(RenewedKeyFile.Complete(KeyFile, _next, ShareFile));
    }

    [Fact]
    public void A_replica_without_its_share_of_the_next_epoch_cannot_approve_it()
    {
        Refused(
            $"r1 has a new share key in epoch 1, which is neither in {KeyFile}.next nor in {ShareFile}; get the file from the operator who generated the keys");

        (_members.Shares[0] with { Replica = new ReplicaId(1) }).Save(ShareFile);
        Refused($"{ShareFile}: the share key is not that of r1 in epoch 1");
        File.Delete(ShareFile);
        _members.Shares[0].Save(ShareFile);
        Refused($"{ShareFile}: replica is 0; allowed: 1");
    }

    [Fact]
    public void Keys_that_wait_to_be_renamed_are_not_overwritten()
    {
        ReplicaKeyFile.Save($"{KeyFile}.next", _keys[1]);
        _members.Shares[1].Save(ShareFile);

        Refused($"{KeyFile}.next: the keys are not those of r1 in epoch 1; {RenewedKeyFile.WhatToDo}");
    }

    [Fact]
    public void New_and_leaving_replicas_need_no_renewed_key_file()
    {
        ReplicaKeyFile.Save(_directory.File("replica-4.key"), Assert.Single(_members.Keys));
        ReplicaKeyFile.Save(_directory.File("replica-3.key"), _keys[3]);

        Assert.Null(RenewedKeyFile.Complete(_directory.File("replica-4.key"), _next, ShareFile));
        Assert.Null(RenewedKeyFile.Complete(_directory.File("replica-3.key"), _next, ShareFile));
    }

    private void Refused(string expected) =>
        Assert.Equal(
            expected, Assert.Throws<ConfigurationProblemException>(() => RenewedKeyFile.Complete(KeyFile, _next, ShareFile)).Message);
}
