using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Network;

/// <summary>
/// The verified signature with which a peer authenticated, from its certificate or its handshake. Connections keep it, so that they end
/// when its key is no longer accepted. Thread-safe.
/// </summary>
internal sealed class IdentityProof(ReplicaId replica, ReadOnlyMemory<byte> statement, Signature signature)
{
    private volatile bool _isOutdated;
    private volatile IIdentityKeys? _verifiedWith;

    public ReplicaId Replica => replica;

    public ReadOnlyMemory<byte> Statement => statement;

    /// <summary>Whether a check has found that the key is no longer accepted.</summary>
    public bool IsOutdated => _isOutdated;

    /// <summary>Remembers the keys that accepted the signature, because each heartbeat of each connection asks again.</summary>
    public bool IsValidWith(IIdentityKeys? keys)
    {
        if (keys is null || (keys != _verifiedWith && !keys.Verify(replica, statement.Span, signature)))
            return false;
        _verifiedWith = keys;
        return true;
    }

    /// <summary>
    /// Checks the key again; true from the call after the one that fails. A replica that has rotated its key proves the new one between
    /// the two calls, and so keeps its connection.
    /// </summary>
    public bool HasLapsed(Func<IdentityProof, string?> keyOf)
    {
        if (_isOutdated)
            return true;
        _isOutdated = keyOf(this) is null;
        return false;
    }
}
