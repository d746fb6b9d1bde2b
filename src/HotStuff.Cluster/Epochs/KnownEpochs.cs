using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The one reference to the <see cref="Membership"/> of a node or an offline reader. Any thread may read and update it.</summary>
internal sealed class KnownEpochs(Genesis genesis, IEnumerable<Handover> handovers)
{
    private volatile Membership _now = new(genesis, handovers);

    /// <summary>Read it once for each decision, because another thread may replace it.</summary>
    public Membership Now => _now;

    public EpochChain Chain => _now.Chain;

    public OwnerNames Names => _now.Names;

    public ProtocolLimits LimitsIn(Epoch epoch) => _now.LimitsIn(epoch);

    /// <summary>Appends the next epoch; false if the handover is not valid for it.</summary>
    public bool Follow(Handover handover) => Update(now => now.Follow(handover)) is not null;

    /// <summary>Publishes and returns the result of a transition, unless it is null. It runs again if another thread was faster.</summary>
    public Membership? Update(Func<Membership, Membership?> transition)
    {
        while (true)
        {
            var before = _now;
            var after = transition(before);
            if (after is null || ReferenceEquals(Interlocked.CompareExchange(ref _now, after, before), before))
                return after;
        }
    }

    /// <summary>Verifies a validator's identity signature. Observers may not join the management cluster.</summary>
    public bool VerifyValidator(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        Authenticate(new IdentityProof(replica, message, signature)) is { Reason: not KeyReason.Observer };

    /// <summary>Verifies the identity signature of a validator or an observer.</summary>
    public bool VerifyPeer(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        Authenticate(new IdentityProof(replica, message, signature)) is not null;

    /// <summary>The accepted key that signed a proof, if any. The key that it replaces has ended when this returns.</summary>
    public AcceptedKey? Authenticate(IdentityProof proof)
    {
        var key = _now.Table.KeysOf(proof.Replica).FirstOrDefault(accepted => proof.IsValidWith(accepted.Verifier));
        if (key is not null)
            Update(now => now.KeyUsed(proof.Replica, key.PublicKey));
        return key;
    }
}
