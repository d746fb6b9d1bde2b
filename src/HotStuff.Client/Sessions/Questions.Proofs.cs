using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <content>State proofs.</content>
internal sealed partial class Questions
{
    private readonly ConcurrentDictionary<ulong, ProofRound> _proofs = new();

    /// <summary>
    /// Retries until f+1 replicas prove the same checkpoint: they take checkpoints at slightly different times, and must load the state
    /// first. Denials below <paramref name="atLeast"/> are ignored. The proof lacks handovers.
    /// </summary>
    public async Task<StateProofContent> ProveAsync(ReadOnlyMemory<byte> key, Height atLeast, CancellationToken cancellation)
    {
        RequireRoom(key);
        StateProofContent? proof = null;
        var checkpoints = 1;
        await RepeatAsync(
            async timeout =>
            {
                var round = new ProofRound(links.Present, key, atLeast);
                proof = await AskAsync(round, key, checkpoints, timeout, cancellation);
                // The latest checkpoints differ, so request the previous ones too.
                if (proof is null && round.IsProven)
                    checkpoints = KeyProofValues.MostCheckpoints;
                return proof is not null;
            },
            needed => $"no {needed} replicas proved the key at the same checkpoint in time",
            cancellation);
        return proof!;
    }

    private async Task<StateProofContent?> AskAsync(
        ProofRound round, ReadOnlyMemory<byte> key, int checkpoints, TimeSpan timeout, CancellationToken cancellation)
    {
        var id = (ulong)Interlocked.Increment(ref _lastId);
        _proofs[id] = round;
        try
        {
            var request = new QueryRequest { Id = id, Query = UnsafeByteOperations.UnsafeWrap(key), Checkpoints = (uint)checkpoints };
            round.Asked(AskAll(round.Replicas, FrameType.QueryRequest, request));
            return await round.Completion.WaitAsync(timeout, _time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _proofs.TryRemove(id, out _);
        }
    }
}
