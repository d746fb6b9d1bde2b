using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Client.Tests.Worlds;

/// <summary>The epochs of a simulated cluster with real keys, approvals and handovers, which clients can verify.</summary>
internal sealed class SignedEpochs(Genesis genesis, IEnumerable<ReplicaKeys> keys, Dice dice)
{
    private readonly Dictionary<string, ReplicaSigner> _signers =
        keys.Select(key => key.CreateSigner()).ToDictionary(signer => signer.IdentityKey, StringComparer.Ordinal);

    private NextEpoch? _next;

    public EpochChain Chain { get; private set; } = EpochChain.Of(genesis);

    public ReplicaSigner SignerOf(SimulatedReplica replica) => SignerOf(Chain.Find(replica.Epoch.Committee.Epoch)!.Find(replica.Id)!);

    /// <summary>Drafts an epoch in which some replicas have new keys, and collects the approvals of running ones in any order.</summary>
    public void Approve(Func<ReplicaId, bool> isUp, Salvage? salvage)
    {
        var present = Chain.Latest;
        _next = NextEpoch.Draft(present, present.Validators.Select(old => dice.Chance(250) ? WithNewKeys(old) : old), salvage: salvage);
        var (before, after) = (present.Validators, _next.Configuration.Validators);
        var approvers = new List<Validator>();
        foreach (var approver in before.Union(after).Where(validator => isUp(validator.Replica)).OrderBy(_ => dice.Next()))
        {
            approvers.Add(approver);
            _next = _next.Approve(SignerOf(approver));
            var isEnough = Math.Min(before.Count(approvers.Contains), after.Count(approvers.Contains)) >= present.Committee.Quorum;
            var problem = _next.Problem(present);
            Assert.True(isEnough == (problem is null), problem ?? "an epoch is approved without a quorum of both epochs");
        }
    }

    /// <summary>Proves the drafted epoch when the first replica executes its opening block.</summary>
    public void Executed(SimulatedReplica replica, Block block)
    {
        if (block.Epoch > Chain.Latest.Epoch)
            Chain = FakeCluster.Prove(Chain, _next!, replica.Disk.Ends[^1].End.Statement.Height, SignerOf);
    }

    private ReplicaSigner SignerOf(Validator validator) => _signers[validator.IdentityKey];

    private Validator WithNewKeys(Validator old)
    {
        var signer = ReplicaKeys.Create(Chain.Latest, old.Replica).CreateSigner();
        _signers.Add(signer.IdentityKey, signer);
        return old with { IdentityKey = signer.IdentityKey, ShareKey = signer.ShareKey };
    }
}
