using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Verifies the client signatures of a proposal in slices. A block can hold thousands of them, and the caller serves other peers between
/// two slices. Not thread-safe.
/// </summary>
/// <param name="verifier">Verifies one batch.</param>
/// <param name="proposal">The proposal.</param>
/// <param name="refusal">The result of all other checks.</param>
internal sealed class ProposalVerification(MessageVerifier verifier, Proposal proposal, Refusal? refusal)
{
    // About half a millisecond of work for each core.
    private static readonly int SliceSize = 8 * Environment.ProcessorCount;

    // For fewer signatures, parallelism costs more than it saves.
    private const int ParallelFrom = 16;

    private readonly IReadOnlyList<CommandSegment> _batches = verifier.SignedBatchesOf(proposal.Block);
    private Refusal? _refusal = refusal;
    private int _next;

    public ReplicaId? ForwardedBy { get; init; }

    public bool IsComplete => _refusal is not null || _next == _batches.Count;

    /// <summary>Verifies the next signatures. Batches that were verified earlier do not count towards the slice.</summary>
    public void VerifySlice()
    {
        var slice = new List<CommandSegment>();
        for (; !IsComplete && slice.Count < SliceSize; _next++)
        {
            if (!verifier.HasVerified(_batches[_next]))
                slice.Add(_batches[_next]);
        }

        if (!AreAuthentic(slice))
            _refusal = Refusal.UnsignedCommands;
    }

    /// <summary>Verifies all remaining signatures.</summary>
    public Verification<Proposal> Finish()
    {
        while (!IsComplete)
            VerifySlice();
        return new Verification<Proposal>(proposal, _refusal);
    }

    private bool AreAuthentic(List<CommandSegment> slice)
    {
        if (slice.Count < ParallelFrom)
            return slice.TrueForAll(IsAuthentic);
        return Parallel.ForEach(slice, (batch, loop) =>
        {
            if (!IsAuthentic(batch))
                loop.Stop();
        }).IsCompleted;
    }

    private bool IsAuthentic(CommandSegment batch) => verifier.Verify(new Unverified<CommandSegment>(batch)).Reason is null;
}
