using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The validators' public identity keys. Immutable and thread-safe.</summary>
internal interface IIdentityKeys
{
    /// <summary>Verifies a replica's signature. Never throws on unknown replicas or malformed input.</summary>
    bool Verify(ReplicaId replica, ReadOnlySpan<byte> message, Signature signature);
}

/// <summary>Verifies identity signatures on proposals, replies and handshakes. Immutable and thread-safe.</summary>
internal sealed class IdentityKeys : IIdentityKeys
{
    private readonly Ed25519PublicKeys _keys;

    /// <summary>The keys of the genesis file.</summary>
    public IdentityKeys(Genesis genesis)
        : this(genesis.Committee, genesis.Validators.Select(validator => validator.IdentityKey))
    {
    }

    /// <summary>Takes keys in member order.</summary>
    internal IdentityKeys(Committee committee, IEnumerable<string> keys) => _keys = new Ed25519PublicKeys(committee, keys);

    public bool Verify(ReplicaId replica, ReadOnlySpan<byte> message, Signature signature) =>
        _keys.Verify(replica, message, signature.Bytes.Span);
}
