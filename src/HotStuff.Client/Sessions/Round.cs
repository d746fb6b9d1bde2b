using System.Buffers;
using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Collects answers that need not agree, one per replica.</summary>
internal sealed class AnswerRound<T>(EpochLinks replicas, int enough)
    where T : class
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly T?[] _answers = new T?[replicas.Committee.Size];
    private int _awaited = enough;

    /// <summary>Completes when enough recipients, or all, have answered.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Answers by committee position.</summary>
    public IReadOnlyList<T?> Answers
    {
        get
        {
            lock (_answers)
                return [.. _answers];
        }
    }

    public void Asked(int count)
    {
        lock (_answers)
        {
            _awaited = Math.Min(_awaited, count);
            CheckAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, T answer)
    {
        if (replicas.PositionOf(from) is not (>= 0 and var position))
            return;
        lock (_answers)
        {
            _answers[position] ??= answer;
            CheckAllAnswered();
        }
    }

    private void CheckAllAnswered()
    {
        if (_answers.Count(answer => answer is not null) >= _awaited)
            _completion.TrySetResult();
    }
}

/// <summary>One round of a query. It succeeds when f+1 replicas agree.</summary>
internal sealed class QueryRound(EpochLinks replicas, Height atLeast)
{
    private readonly TaskCompletionSource<QueryResult?> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<(Height Height, ReadOnlyMemory<byte> Result)> _answers = [];
    private ReplicaSet _answered;
    private ReplicaSet _failed;
    private ReplicaSet _denied;
    private int _asked = replicas.Committee.Size;

    /// <summary>The result; null if all answered and no f+1 agree. Fails on f+1 failures or f+1 denials.</summary>
    public Task<QueryResult?> Completion => _completion.Task;

    public void Asked(int count)
    {
        lock (_answers)
        {
            _asked = count;
            CheckAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, QueryReply.Types.Outcome outcome, Height height, ReadOnlyMemory<byte> result)
    {
        if (replicas.PositionOf(from) is not (>= 0 and var position))
            return;
        var needed = replicas.Committee.OneHonest;
        lock (_answers)
        {
            if (_answered.Contains(position))
                return;

            _answered.Add(position);
            if (outcome != QueryReply.Types.Outcome.Answered || height < atLeast)
            {
                if (outcome == QueryReply.Types.Outcome.Failed)
                    _failed.Add(position);
                if (_failed.Count >= needed)
                    _completion.TrySetException(Failures.Query());
                if (outcome == QueryReply.Types.Outcome.Denied && height >= atLeast)
                    _denied.Add(position);
                if (_denied.Count >= needed)
                    _completion.TrySetException(Failures.Denied(result.Span));
                CheckAllAnswered();
                return;
            }

            _answers.Add((height, result));
            var same = _answers.FindAll(answer => answer.Result.Span.SequenceEqual(result.Span));
            if (same.Count >= needed)
                _completion.TrySetResult(new QueryResult(result, same.Min(answer => answer.Height)));
            else
                CheckAllAnswered();
        }
    }

    private void CheckAllAnswered()
    {
        if (_answered.Count >= _asked)
            _completion.TrySetResult(null);
    }
}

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
