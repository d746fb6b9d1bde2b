using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

public sealed class EvidenceTests
{
    [Fact]
    public void Evidence_is_verified_with_the_keys_of_its_epoch()
    {
        var (genesis, keys) = KeyGenerator.Create("evidence", 4);
        var first = EpochChain.Of(genesis);
        var joined = ReplicaKeys.Create(first.Latest, new ReplicaId(4)).CreateSigner();
        var next = NextEpoch.Draft(
            first.Latest,
            [.. genesis.Validators, new Validator(joined.Replica, joined.IdentityKey, joined.ShareKey, PortPlan.Default.Local(4))]);
        var change = next.ToChange(genesis.Limits);
        var end = new EndStatement(Epoch.Genesis, new Height(5), default, default, change.BodyDigest);
        var signed = SignedBytes.End(genesis.ChainId, end);
        var shares = keys.Select(key => new SignatureShare(key.Replica, key.CreateSigner().SignShare(signed)));
        var second = first.Follow(new Handover(new MessageVerifier(genesis).Combine(end, [.. shares]).Certificate!.Value, change))!;
        var evidence = EvidenceCodec.Encode(genesis.ChainId, new DoubleVote(VoteFor(default), VoteFor(Block.Genesis(genesis.ChainId).Id)));
        NodeStatus[] answers =
            [new() { Replica = default, View = default, Leader = default, Committed = default, Executed = default, Evidence = [evidence] }];

        Assert.Equal(4, Assert.Single(EvidenceCommand.Collect(second, answers)).Culprit);
        Assert.Empty(EvidenceCommand.Collect(first, answers));

        Vote VoteFor(BlockId block)
        {
            var vote = new VoteStatement(new Epoch(1), new View(3), block, Phase.Generic);
            return new Vote(vote, new SignatureShare(joined.Replica, joined.SignShare(SignedBytes.Vote(genesis.ChainId, vote))));
        }
    }
}
