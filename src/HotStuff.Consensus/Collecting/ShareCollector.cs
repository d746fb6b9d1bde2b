using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Result of adding a share.</summary>
internal enum Collected
{
    /// <summary>Counted, without a new quorum.</summary>
    Counted,

    /// <summary>A quorum is ready to combine.</summary>
    Quorum,

    /// <summary>Already counted.</summary>
    Duplicate,

    /// <summary>Conflicts with the signer's earlier share.</summary>
    Equivocation,

    /// <summary>Older than the signer's retained shares.</summary>
    TooOld,
}

/// <summary>
/// Collects one share per signer and step. Retains each signer's latest <paramref name="stepsPerSigner"/> steps, so a Byzantine replica
/// evicts only its own shares.
/// </summary>
internal sealed class ShareCollector<TStatement>(int quorum, int stepsPerSigner, Func<TStatement, Step> stepOf)
    where TStatement : struct, IEquatable<TStatement>
{
    private readonly Dictionary<ReplicaId, SortedList<Step, TStatement>> _bySigner = [];
    private readonly Dictionary<TStatement, Pending> _byStatement = [];

    /// <summary>Number of retained shares.</summary>
    public int Count { get; private set; }

    /// <summary>Counts a verified share.</summary>
    public Collected Add(TStatement statement, SignatureShare share)
    {
        var step = stepOf(statement);
        if (!_bySigner.TryGetValue(share.Signer, out var signed))
            _bySigner.Add(share.Signer, signed = []);
        if (signed.TryGetValue(step, out var before))
            return before.Equals(statement) ? Collected.Duplicate : Collected.Equivocation;
        if (signed.Count == stepsPerSigner)
        {
            if (step < signed.Keys[0])
                return Collected.TooOld;
            RemoveShare(share.Signer, signed.Values[0]);
            RemoveOldest(signed);
        }

        signed.Add(step, statement);
        Count++;
        if (!_byStatement.TryGetValue(statement, out var pending))
            _byStatement.Add(statement, pending = new Pending());
        pending.Shares.Add(share.Signer, share);
        return TakeQuorum(pending);
    }

    /// <summary>A signer's retained statement and share, or null.</summary>
    public (TStatement Statement, SignatureShare Share)? Find(ReplicaId signer, Step step) =>
        _bySigner.TryGetValue(signer, out var signed) && signed.TryGetValue(step, out var statement)
        && _byStatement.TryGetValue(statement, out var pending) && pending.Shares.TryGetValue(signer, out var share)
            ? (statement, share)
            : null;

    /// <summary>Counts a statement's signers.</summary>
    public int CountOf(TStatement statement) => _byStatement.TryGetValue(statement, out var pending) ? pending.Shares.Count : 0;

    /// <summary>Largest signer count among a view's statements.</summary>
    public int LargestIn(View view)
    {
        var largest = 0;
        foreach (var (statement, pending) in _byStatement)
        {
            if (stepOf(statement).View == view)
                largest = Math.Max(largest, pending.Shares.Count);
        }

        return largest;
    }

    /// <summary>A statement's shares, by signer.</summary>
    public ImmutableArray<SignatureShare> SharesOf(TStatement statement) =>
        _byStatement.TryGetValue(statement, out var pending) ? [.. pending.Shares.Values] : [];

    /// <summary>Removes invalid shares. Returns <see cref="Collected.Quorum"/> if a quorum remains.</summary>
    public Collected Refuse(TStatement statement, IEnumerable<ReplicaId> signers)
    {
        if (!_byStatement.TryGetValue(statement, out var pending))
            return Collected.TooOld;
        foreach (var signer in signers)
            pending.Shares.Remove(signer);
        pending.Combining = false;
        return TakeQuorum(pending);
    }

    /// <summary>Removes shares before <paramref name="step"/>.</summary>
    public void Prune(Step step)
    {
        foreach (var signed in _bySigner.Values)
        {
            while (signed.Count > 0 && signed.Keys[0] < step)
                RemoveOldest(signed);
        }

        foreach (var statement in _byStatement.Keys)
        {
            if (stepOf(statement) < step)
                _byStatement.Remove(statement);
        }
    }

    private void RemoveOldest(SortedList<Step, TStatement> signed)
    {
        signed.RemoveAt(0);
        Count--;
    }

    private Collected TakeQuorum(Pending pending)
    {
        if (pending.Combining || pending.Shares.Count < quorum)
            return Collected.Counted;
        pending.Combining = true;
        return Collected.Quorum;
    }

    private void RemoveShare(ReplicaId signer, TStatement statement)
    {
        if (!_byStatement.TryGetValue(statement, out var pending))
            return;
        pending.Shares.Remove(signer);
        if (pending.Shares.Count == 0)
            _byStatement.Remove(statement);
    }

    private sealed class Pending
    {
        public SortedDictionary<ReplicaId, SignatureShare> Shares { get; } = [];

        public bool Combining { get; set; }
    }
}
