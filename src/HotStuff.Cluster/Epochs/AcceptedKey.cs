using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Why a node accepts a peer's identity key.</summary>
internal enum KeyReason
{
    /// <summary>This node is joining, and its peers may have changed their keys since the epoch that it is in.</summary>
    Joining,

    Current,

    /// <summary>The peer has just left, and may hold the only copies of its blocks.</summary>
    Previous,

    /// <summary>The peer has joined in an epoch that this node has not reached.</summary>
    Latest,

    Invited,

    /// <summary>The peer has not used its new key yet, and needs a link to learn that the epoch has begun.</summary>
    Replaced,

    /// <summary>The operator's epoch file lists the key. That epoch may have begun.</summary>
    Prepared,

    /// <summary>The peers' client ports have proven a later epoch with the key.</summary>
    Certified,

    /// <summary>The peer has left with that proven epoch. Those who left may be the only ones with the state.</summary>
    LeftCertified,

    /// <summary>This node is several epochs behind, so the keys of its own epoch may be retired.</summary>
    Recent,

    /// <summary>The key opens a link, and nothing else.</summary>
    Observer,
}

/// <summary>An identity key in the <see cref="PeerTable"/>.</summary>
internal sealed record AcceptedKey(string PublicKey, KeyReason Reason, IIdentityKeys Verifier);
