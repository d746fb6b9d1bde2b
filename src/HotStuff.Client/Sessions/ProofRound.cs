using System.Buffers;
using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>One request for a key's proof. It succeeds when f+1 replicas prove the same checkpoint.</summary>
internal sealed class ProofRound(EpochLinks replicas, ReadOnlyMemory<byte> key, Height atLeast)
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<StateProofContent?> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<(Digest Root, StateProofContent Proof)> _proofs = [];
    private ReplicaSet _answered;
    private int _lacking;
    private int _denied;
    private int _asked = replicas.Committee.Size;

    public EpochLinks Replicas => replicas;

    /// <summary>The proof without handovers; null if all answered and no f+1 agree. Fails if a quorum has no proof.</summary>
    public Task<StateProofContent?> Completion => _completion.Task;

    /// <summary>Whether f+1 replicas proved the key at some checkpoint.</summary>
    public bool IsProven
    {
        get
        {
            lock (_lock)
                return _proofs.DistinctBy(one => one.Proof.Signatures[0].Replica).Count() >= replicas.Committee.OneHonest;
        }
    }

    public void Asked(int count)
    {
        lock (_lock)
        {
            _asked = count;
            CheckAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, QueryReply reply)
    {
        if (replicas.PositionOf(from) is not (>= 0 and var position))
            return;
        var answer = reply.Outcome == QueryReply.Types.Outcome.Answered
            && Frame.TryParse(Parsers.KeyProofs, new ReadOnlySequence<byte>(reply.Result.Memory), out var read) ? read : null;
        var proofs = answer?.Proofs.Take(KeyProofValues.MostCheckpoints)
            .Select(proof => Verify(from.Replica, proof))
            .OfType<(Digest, StateProofContent)>()
            .ToList();
        lock (_lock)
        {
            if (_answered.Contains(position))
                return;
            _answered.Add(position);
            foreach (var (root, proof) in proofs ?? [])
                Add(root, proof);
            if (reply.Outcome == QueryReply.Types.Outcome.Denied)
            {
                // A lagging replica may not know the client's grant.
                if (WireValues.Height(reply.Height) >= atLeast && ++_denied >= replicas.Committee.OneHonest)
                    _completion.TrySetException(Failures.Denied(reply.Result.Span));
            }
            else if (answer is null or { Lack: not KeyProofs.Types.Lack.Nothing } && ++_lacking >= replicas.Committee.Quorum)
            {
                _completion.TrySetException(Failures.NoProof(answer?.Lack, replicas.Configuration.Limits));
            }

            CheckAllAnswered();
        }
    }

    private (Digest Root, StateProofContent Proof)? Verify(ReplicaId replica, KeyProof proof) =>
        KeyProofValues.Read(replicas.Committee.Chain, replica, key, proof) is { } content
        && content.Epoch == replicas.Epoch
        && content.FindRoot(out _) is { } root
        && replicas.Configuration.Identities.Verify(replica, content.StatementOf(root), content.Signatures[0].Signature)
            ? (root, content)
            : null;

    private void Add(Digest root, StateProofContent proof)
    {
        var same = _proofs.FindAll(other => other.Root == root
            && (other.Proof.Height, other.Proof.Block, other.Proof.Count) == (proof.Height, proof.Block, proof.Count));
        if (same.Exists(other => other.Proof.Signatures[0].Replica == proof.Signatures[0].Replica))
            return;
        _proofs.Add((root, proof));
        same.Add((root, proof));
        if (same.Count < replicas.Committee.OneHonest)
            return;
        var signatures = same.Select(one => one.Proof.Signatures[0]).OrderBy(signed => signed.Replica);
        _completion.TrySetResult(proof with { Signatures = [.. signatures] });
    }

    private void CheckAllAnswered()
    {
        if (_answered.Count >= _asked)
            _completion.TrySetResult(null);
    }
}
