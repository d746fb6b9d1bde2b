using System.ComponentModel;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>Signs with a replica's keys. Ed25519 keys live in memory that is neither swapped nor dumped. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicaSigner : IReplicaSigner, IDisposable
{
    private readonly Key _identity;
    private readonly IShareSigner _share;

    internal ReplicaSigner(ReplicaId replica, ReadOnlySpan<byte> identitySecret, IShareSigner share)
    {
        Replica = replica;
        _identity = Ed25519Keys.Import(identitySecret);
        _share = share;
    }

    /// <inheritdoc/>
    public ReplicaId Replica { get; }

    /// <summary>The public identity key, as in the genesis file.</summary>
    public string IdentityKey => Ed25519Keys.PublicKeyOf(_identity);

    /// <summary>The public share key, as in the genesis file.</summary>
    public string ShareKey => _share.ShareKey;

    /// <summary>Whether these are a validator's keys.</summary>
    public bool HasKeysOf(Validator validator)
    {
        ArgumentNullException.ThrowIfNull(validator);
        return ReplicaPublicKeys.Of(this).AreOf(validator);
    }

    /// <inheritdoc/>
    public Signature SignShare(ReadOnlySpan<byte> statement) => _share.Sign(statement);

    /// <inheritdoc/>
    public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureAlgorithm.Ed25519.Sign(_identity, statement));

    /// <summary>Wipes the keys.</summary>
    public void Dispose()
    {
        _identity.Dispose();
        _share.Dispose();
    }
}
