using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Verifies the batches of one message in slices. A message can hold thousands of client signatures, and the caller serves other peers
/// between two slices. Not thread-safe.
/// </summary>
internal sealed class BatchVerification(MessageVerifier verifier, IReadOnlyList<CommandBatch> batches)
{
    /// <summary>A message of up to this many bytes has room for no more client signatures than one slice.</summary>
    public const int MaxBytesOfOneSlice = SignaturesPerCore * BatchProof.Size;

    // About half a millisecond of work.
    private const int SignaturesPerCore = 8;

    // For fewer signatures, parallelism costs more than it saves.
    private const int ParallelFrom = 16;

    private readonly Refusal?[] _refusals = new Refusal?[batches.Count];
    private int _next;

    public bool IsComplete => _next == batches.Count;

    public bool HasRejected { get; private set; }

    /// <summary>The reason for each batch that has been rejected.</summary>
    public IEnumerable<Refusal> Refusals => _refusals.OfType<Refusal>();

    /// <summary>The batches that have passed verification.</summary>
    public ImmutableArray<CommandBatch> Authentic => [.. batches.Take(_next).Where((_, index) => _refusals[index] is null)];

    /// <summary>Verifies the next batches. Those that are unsigned or were verified earlier do not count towards the slice.</summary>
    public void VerifySlice(HostRuntime runtime)
    {
        var slice = new List<int>();
        for (; !IsComplete && slice.Count < SignaturesPerCore * runtime.Cores; _next++)
        {
            var batch = batches[_next];
            if (!batch.IsSigned && !EpochChange.IsChange(batch))
                Verify(_next);
            else if (!verifier.HasVerified(batch))
                slice.Add(_next);
        }

        if (slice.Count < ParallelFrom)
            slice.ForEach(Verify);
        else
            runtime.ForEach(slice.Count, i => Verify(slice[i]));
    }

    private void Verify(int index)
    {
        _refusals[index] = verifier.Verify(new Unverified<CommandBatch>(batches[index])).Reason;
        if (_refusals[index] is not null)
            HasRejected = true;
    }
}
