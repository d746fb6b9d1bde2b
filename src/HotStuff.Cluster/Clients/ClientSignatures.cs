using System.ComponentModel;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Clients;

/// <summary>Signing and verification for clients that sign their commands.</summary>
/// <param name="Signer">Signs this replica's answers.</param>
/// <param name="Verifier">The node's shared verifier, so commands are not verified again when they appear in a block.</param>
/// <param name="Keys">The verifier's checker of session keys.</param>
/// <param name="Height">The height of the last executed block; called on any thread.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientSignatures(IReplicaSigner Signer, MessageVerifier Verifier, IClientKeys Keys, Func<Height> Height)
{
    private volatile Tuple<IReplicaSigner, MessageVerifier> _present = Tuple.Create(Signer, Verifier);

    /// <summary>Signs this replica's answers.</summary>
    public IReplicaSigner Signer => _present.Item1;

    /// <summary>Verifies commands.</summary>
    public MessageVerifier Verifier => _present.Item2;

    /// <summary>Switches to another epoch's signer and verifier.</summary>
    internal void Renew(IReplicaSigner signer, MessageVerifier verifier) => _present = Tuple.Create(signer, verifier);
}
