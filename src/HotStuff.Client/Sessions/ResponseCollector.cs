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

/// <summary>Collects the replies to one request. Only the first reply of each validator counts. Thread-safe.</summary>
/// <param name="replicas">The recipients.</param>
/// <param name="enough">The number of replies that ends the wait without a result, even if more replicas were asked.</param>
internal abstract class ResponseCollector<TReply, TResult>(EpochLinks replicas, int enough = int.MaxValue) : IOpenRequest<TReply>
{
    private ReplicaSet _answered;
    private int _awaited = enough;
    private int _askedFirst;
    private Action? _askOthers;

    public EpochLinks Replicas => replicas;

    /// <summary>The replicas to ask first; null to ask all at once.</summary>
    public Shortlist? Shortlist { get; init; }

    /// <summary>The result; null if the replies have decided nothing.</summary>
    public TaskCompletionSource<TResult?> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsDecided => Completion.Task.IsCompleted;

    /// <summary>The replicas that replied before the request was decided.</summary>
    public ReplicaSet Answered
    {
        get
        {
            lock (Gate)
                return _answered;
        }
    }

    /// <summary>Whether missing replies are probably on their way.</summary>
    public bool IsInTransit => replicas.AreTransferring(except: Answered);

    protected Lock Gate { get; } = new();

    /// <summary>Runs the action once this many replies have decided nothing. Replies may arrive before this call.</summary>
    public void AskOthersAfter(int count, Action askOthers)
    {
        lock (Gate)
        {
            (_askedFirst, _askOthers) = (count, askOthers);
            if (_answered.Count < count)
                return;
        }

        AskOthers();
    }

    /// <summary>Runs the action of <see cref="AskOthersAfter"/> now, unless it has run or the request is decided.</summary>
    public void AskOthers()
    {
        if (!IsDecided)
            Interlocked.Exchange(ref _askOthers, null)?.Invoke();
    }

    /// <summary>Lowers the number of replies that ends the wait without a result. Replies may arrive before this call.</summary>
    public void AwaitAtMost(int count)
    {
        lock (Gate)
        {
            _awaited = Math.Min(_awaited, count);
            EndIfAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, TReply reply)
    {
        var position = replicas.PositionOf(from);
        lock (Gate)
        {
            if (position < 0 || _answered.Contains(position) || IsDecided)
                return;
            _answered.Add(position);
            if (!replicas.IsInOtherHistory(from))
                Count(position, reply);
            EndIfAllAnswered();
            if (_askOthers is null || _answered.Count < _askedFirst)
                return;
        }

        AskOthers();
    }

    /// <summary>Counts the reply of the validator at a committee position. Runs under <see cref="Gate"/>.</summary>
    protected abstract void Count(int position, TReply reply);

    private void EndIfAllAnswered()
    {
        if (_answered.Count >= _awaited)
            Completion.TrySetResult(default);
    }
}

/// <summary>Collects each replica's reply. The replies need not agree.</summary>
internal sealed class PerReplicaCollector<T>(EpochLinks replicas, int enough = int.MaxValue) : ResponseCollector<T, T>(replicas, enough)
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
internal sealed class QueryCollector(EpochLinks replicas, Height atLeast) : ResponseCollector<QueryReply, QueryResult?>(replicas)
{
    private readonly List<QueryResult> _answers = [];
    private readonly Denials _denials = new(replicas.Committee);
    private int _failed;
    private int _tooLarge;

    protected override void Count(int position, QueryReply reply)
    {
        // A replica that has missed a salvage still answers from the abandoned state.
        if (Replicas.All[position].ClaimedEpoch < Replicas.Epoch)
            return;
        var (height, result, needed) = (WireValues.Height(reply.Height), reply.Result.Memory, Replicas.Committee.OneHonest);
        switch (reply.Outcome)
        {
            case QueryReply.Types.Outcome.Failed:
                _tooLarge += result.Span.SequenceEqual(QueryFailures.AnswerTooLarge.Span) ? 1 : 0;
                if (++_failed >= needed)
                    Completion.TrySetException(_tooLarge >= needed ? Failures.AnswerTooLarge() : Failures.Query());
                break;
            case QueryReply.Types.Outcome.Denied when height >= atLeast:
                if (_denials.Add(reply.Result) is { } denied)
                    Completion.TrySetException(denied);
                break;
            case QueryReply.Types.Outcome.Answered when height >= atLeast:
                _answers.Add(new QueryResult(result, height));
                var same = _answers.FindAll(answer => answer.Result.Span.SequenceEqual(result.Span));
                if (same.Count >= needed)
                    Completion.TrySetResult(same.MinBy(answer => answer.Height));
                break;
        }
    }
}

/// <summary>
/// Collects the proofs of a key. It succeeds when f+1 replicas send proofs for the same checkpoint, and fails if a quorum has no proof.
/// The result does not yet include the proofs of the epoch changes (handovers).
/// </summary>
internal sealed class ProofCollector(EpochLinks replicas, ReadOnlyMemory<byte> key, Height atLeast)
    : ResponseCollector<QueryReply, StateProofContent>(replicas)
{
    private readonly List<(byte[] Statement, StateProofContent Proof)> _proofs = [];
    private readonly Denials _denials = new(replicas.Committee);
    private int _lacking;

    /// <summary>Whether f+1 replicas sent a valid proof for the key, at any checkpoint.</summary>
    public bool IsProven()
    {
        lock (Gate)
            return _proofs.DistinctBy(one => one.Proof.Signatures[0].Replica).Count() >= Replicas.Committee.OneHonest;
    }

    protected override void Count(int position, QueryReply reply)
    {
        if (reply.Outcome == QueryReply.Types.Outcome.Denied)
        {
            // Count a denial only from a state of the required height, because a lagging replica may not know the client's grant.
            if (WireValues.Height(reply.Height) >= atLeast && _denials.Add(reply.Result) is { } denied)
                Completion.TrySetException(denied);
            return;
        }

        var answer = reply.Outcome == QueryReply.Types.Outcome.Answered
            && Frame.TryParse(Parsers.KeyProofs, new ReadOnlySequence<byte>(reply.Result.Memory), out var read) ? read : null;
        foreach (var proof in answer?.Proofs.Take(KeyProofValues.MaxCheckpoints) ?? [])
            AddIfValid(Replicas.Committee.MemberAt(position), proof);
        if (answer is null or { Lack: not KeyProofs.Types.Lack.Nothing } && ++_lacking >= Replicas.Committee.Quorum)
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
        if (same.Count < Replicas.Committee.OneHonest)
            return;
        var signatures = same.Select(one => one.Proof.Signatures[0]).OrderBy(signed => signed.Replica);
        Completion.TrySetResult(proof with { Signatures = [.. signatures] });
    }
}
