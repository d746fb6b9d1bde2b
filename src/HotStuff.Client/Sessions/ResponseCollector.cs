using System.Buffers;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>A request that waits for replies of one type.</summary>
internal interface IOpenRequest<in TReply>
{
    bool IsDecided { get; }

    void Answer(ReplicaLink from, TReply reply);
}

/// <summary>Collects the replies to one request. In each round, only the first reply of each validator counts. Thread-safe.</summary>
internal abstract class ResponseCollector<TReply, TResult>(EpochLinks replicas) : OpenRequest(replicas), IOpenRequest<TReply>
{
    /// <summary>The result, once the replies have decided one.</summary>
    public TaskCompletionSource<TResult?> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override bool IsDecided => Completion.Task.IsCompleted;

    public void Answer(ReplicaLink from, TReply reply)
    {
        var position = Replicas.PositionOf(from);
        lock (Gate)
        {
            if (!TryNoteReply(position))
                return;
            if (!Replicas.IsInOtherHistory(from))
                Count(position, reply);
            Update();
        }
    }

    /// <summary>Counts a validator's reply, in place of its reply in an earlier round. Runs under the gate.</summary>
    protected abstract void Count(int position, TReply reply);
}

/// <summary>Collects replies from the replicas' queues of queries.</summary>
internal abstract class QueryReplyCollector<TResult>(EpochLinks replicas) : ResponseCollector<QueryReply, TResult>(replicas)
{
    protected override bool IsAwaited(ReplicaLink link) => !link.Silence.IsSilent || link.IsTransferring;
}

/// <summary>Collects each replica's reply. The replies need not agree.</summary>
internal sealed class PerReplicaCollector<T>(EpochLinks replicas) : ResponseCollector<T, T>(replicas)
    where T : class
{
    private readonly T?[] _answers = new T?[replicas.Committee.Size];

    /// <summary>The replies by committee position; null where one is missing.</summary>
    public IReadOnlyList<T?> Answers()
    {
        lock (Gate)
            return [.. _answers];
    }

    protected override void Count(int position, T reply) => _answers[position] = reply;
}

/// <summary>Collects the replies to a query. It succeeds when f+1 replicas agree, and fails on f+1 failures or equal denials.</summary>
internal sealed class QueryCollector(EpochLinks replicas, Height atLeast) : QueryReplyCollector<QueryResult?>(replicas)
{
    private readonly QueryReply?[] _replies = new QueryReply?[replicas.Committee.Size];

    protected override void Count(int position, QueryReply reply)
    {
        // A replica that has missed a salvage still answers from the abandoned state.
        if (Replicas.All[position].ClaimedEpoch < Replicas.Epoch)
            return;
        var isUsable = reply.Outcome == QueryReply.Types.Outcome.Failed || WireValues.Height(reply.Height) >= atLeast;
        _replies[position] = isUsable ? reply : null;
        var alike = _replies.OfType<QueryReply>().Where(other => other.Outcome == reply.Outcome).ToList();
        var needed = Replicas.Committee.MinWitnesses;
        switch (reply.Outcome)
        {
            case QueryReply.Types.Outcome.Failed when alike.Count >= needed:
                var tooLarge = alike.Count(other => other.Result.Span.SequenceEqual(QueryFailures.AnswerTooLarge.Span));
                Completion.TrySetException(tooLarge >= needed ? Failures.AnswerTooLarge() : Failures.Query());
                break;
            case QueryReply.Types.Outcome.Denied when Denials.FailureOf(alike, Replicas.Committee) is { } denied:
                Completion.TrySetException(denied);
                break;
            case QueryReply.Types.Outcome.Answered when alike.FindAll(other => other.Result == reply.Result) is var same
                && same.Count >= needed:
                Completion.TrySetResult(new QueryResult(reply.Result.Memory, same.Min(other => WireValues.Height(other.Height))));
                break;
        }
    }
}

/// <summary>
/// Collects the proofs of a key. It succeeds when f+1 replicas send proofs for the same checkpoint, and fails if a quorum has no proof.
/// The result does not yet include the proofs of the epoch changes (handovers).
/// </summary>
internal sealed class ProofCollector(EpochLinks replicas, ReadOnlyMemory<byte> key, Height atLeast)
    : QueryReplyCollector<StateProofContent>(replicas)
{
    private readonly List<(byte[] Statement, StateProofContent Proof)> _proofs = [];
    private readonly QueryReply?[] _denials = new QueryReply?[replicas.Committee.Size];
    private ReplicaSet _lacking;

    /// <summary>Whether f+1 replicas sent a valid proof for the key, at any checkpoint.</summary>
    public bool IsProven()
    {
        lock (Gate)
            return _proofs.DistinctBy(one => one.Proof.Signatures[0].Replica).Count() >= Replicas.Committee.MinWitnesses;
    }

    protected override void Count(int position, QueryReply reply)
    {
        _denials[position] = null;
        _lacking.Remove(position);
        if (reply.Outcome == QueryReply.Types.Outcome.Denied)
        {
            // Count a denial only from a state of the required height, because a lagging replica may not know the client's grant.
            _denials[position] = WireValues.Height(reply.Height) >= atLeast ? reply : null;
            if (Denials.FailureOf([.. _denials.OfType<QueryReply>()], Replicas.Committee) is { } denied)
                Completion.TrySetException(denied);
            return;
        }

        var answer = reply.Outcome == QueryReply.Types.Outcome.Answered
            && Frame.TryParse(Parsers.KeyProofs, new ReadOnlySequence<byte>(reply.Result.Memory), out var read) ? read : null;
        foreach (var proof in answer?.Proofs.Take(KeyProofValues.MaxCheckpoints) ?? [])
            AddIfValid(Replicas.Committee.ValidatorAt(position), proof);
        if (answer is null or { Lack: not KeyProofs.Types.Lack.Nothing })
            _lacking.Add(position);
        if (_lacking.Count >= Replicas.Committee.Quorum)
            Completion.TrySetException(Failures.NoProof(answer?.Lack, Replicas.Configuration.Limits));
    }

    private void AddIfValid(ReplicaId replica, KeyProof received)
    {
        if (KeyProofValues.Read(Replicas.Committee.Chain, replica, key, received) is not { } proof
            || proof.Epoch != Replicas.Epoch
            || proof.FindStatement(out _) is not { } statement
            || !Replicas.Configuration.Identities.Verify(replica, Replicas.Committee.Scope.Bind(statement), proof.Signatures[0].Signature))
        {
            return;
        }

        var same = _proofs.FindAll(other => other.Statement.AsSpan().SequenceEqual(statement));
        if (same.Exists(other => other.Proof.Signatures[0].Replica == replica))
            return;
        _proofs.Add((statement, proof));
        same.Add((statement, proof));
        if (same.Count < Replicas.Committee.MinWitnesses)
            return;
        var signatures = same.Select(one => one.Proof.Signatures[0]).OrderBy(signed => signed.Replica);
        Completion.TrySetResult(proof with { Signatures = [.. signatures] });
    }
}
