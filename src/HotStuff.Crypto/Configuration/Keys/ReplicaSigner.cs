using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Signs with a replica's keys. Ed25519 keys live in memory that is neither swapped nor dumped. Thread-safe.</summary>
public sealed class ReplicaSigner : IReplicaSigner, IDisposable
{
    private readonly ISigningKey _identity;
    private readonly IShareSigner _share;
    private readonly HsmKey[] _inHsm;

    internal ReplicaSigner(ReplicaId replica, ISigningKey identity, IShareSigner share, HsmKey[] inHsm, FirstStart firstStart)
    {
        Replica = replica;
        _identity = identity;
        _share = share;
        _inHsm = inHsm;
        FirstStart = firstStart;
    }

    /// <inheritdoc/>
    public ReplicaId Replica { get; }

    /// <summary>The public identity key, as in the genesis file.</summary>
    public string IdentityKey => _identity.PublicKey;

    /// <summary>The public share key, as in the genesis file.</summary>
    public string ShareKey => _share.ShareKey;

    internal FirstStart FirstStart { get; }

    internal bool IsInHsm => _inHsm.Length > 0;

    /// <summary>Whether these are a validator's keys.</summary>
    internal bool HasKeysOf(Validator validator) => ReplicaPublicKeys.Of(this).AreOf(validator);

    internal Signature SignShare(ReadOnlySpan<byte> statement) => _share.Sign(statement);

    internal Signature Sign(ReadOnlySpan<byte> statement) => _identity.Sign(statement);

    Signature IReplicaSigner.SignShare(ReadOnlySpan<byte> statement) => SignShare(statement);

    Signature IReplicaSigner.Sign(ReadOnlySpan<byte> statement) => Sign(statement);

    /// <summary>Wipes the keys.</summary>
    public void Dispose()
    {
        _identity.Dispose();
        _share.Dispose();
    }

    /// <exception cref="HsmException">A key is in a token that cannot be used.</exception>
    internal void CheckHsm()
    {
        foreach (var key in _inHsm)
            key.Check();
    }
}
