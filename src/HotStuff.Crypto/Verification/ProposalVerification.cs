using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A proposal whose client signatures are being verified. The first invalid one rejects it. Not thread-safe.</summary>
/// <param name="verifier">Verifies the batches.</param>
/// <param name="proposal">The proposal.</param>
/// <param name="refusal">The result of all other checks.</param>
internal sealed class ProposalVerification(MessageVerifier verifier, Proposal proposal, Refusal? refusal)
{
    private readonly BatchVerification _batches = new(verifier, refusal is null ? verifier.SignedBatchesOf(proposal.Block) : []);

    public ReplicaId? ForwardedBy { get; init; }

    public bool IsComplete => _batches.IsComplete || _batches.HasRejected;

    public void VerifySlice(HostRuntime runtime) => _batches.VerifySlice(runtime);

    /// <summary>Verifies all remaining signatures.</summary>
    public Verification<Proposal> Finish()
    {
        while (!IsComplete)
            VerifySlice(HostRuntime.Default);
        return new Verification<Proposal>(proposal, _batches.HasRejected ? Refusal.UnsignedCommands : refusal);
    }
}
