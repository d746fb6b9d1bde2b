using System.Collections.Immutable;
using HotStuff.Simulation.Model;
using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>
/// Checks the invariants of docs/internals/protocol.md after every step and before every effect. The violating step throws
/// <see cref="InvariantBrokenException"/>. Signatures and commits are remembered across restarts and disk losses.
/// </summary>
internal sealed class Invariants
{
    [ThreadStatic]
    private static Judges? s_judges;

    private readonly SimulatedCluster _cluster;
    private readonly CertificateLedger _ledger;
    private readonly List<BlockId> _chain = [];
    private readonly List<long> _distinct = [0];
    private readonly HashSet<(ClientId, long)> _ordered = [];
    private readonly Dictionary<ClientId, Dictionary<BatchKey, Digest>> _given = [];
    private readonly Dictionary<Epoch, MempoolBounds> _bounds = [];
    private readonly Memory[] _memories;
    private readonly ModelChecker _model;
    private DateTimeOffset? _time;
    private bool _isClosed;

    /// <summary>Attaches to a cluster before it starts.</summary>
    public Invariants(SimulatedCluster cluster)
        : this(cluster, DefaultJudges)
    {
    }

    internal Invariants(SimulatedCluster cluster, Judges judges)
    {
        _cluster = cluster;
        _ledger = new CertificateLedger(epoch => cluster.Epochs.At(epoch).Rules);
        _chain.Add(Block.Genesis(cluster.Keys.Committee.Chain).Id);
        _memories = [.. cluster.Replicas.Select(_ => new Memory())];
        var isJudge = judges.HasFlag(Judges.Invariants);
        cluster.Observe += isJudge ? Observe : (replica, happened, effects) => Ignore(() => Observe(replica, happened, effects));
        cluster.Doing += isJudge ? CheckEffect : (replica, effect) => Ignore(() => CheckEffect(replica, effect));
        cluster.Executed += isJudge ? CheckExecuted : (replica, block, results) => Ignore(() => CheckExecuted(replica, block, results));
        _model = new ModelChecker(cluster, judges.HasFlag(Judges.Model));
    }

    /// <summary>Steps checked.</summary>
    public long Steps { get; private set; }

    /// <summary>Honest steps replayed through the model of docs/internals/proofs.md.</summary>
    public long ModelSteps => _model.Steps;

    /// <summary>Whether replay stopped because faults exceeded the model's assumptions.</summary>
    public bool IsBeyondModel => _model.IsOver;

    /// <summary>Length of the longest committed chain.</summary>
    public int Commits => _chain.Count - 1;

    /// <summary>Distinct committed commands.</summary>
    public long Commands => _distinct[^1];

    /// <summary>Whether a command is in a committed block.</summary>
    public bool IsCommitted(ClientId client, long sequence) => _ordered.Contains((client, sequence));

    /// <summary>Registers an honest client's batch. Only registered batches may then commit in its name.</summary>
    public void Gives(CommandBatch batch)
    {
        if (!_given.TryGetValue(batch.Client, out var given))
            _given.Add(batch.Client, given = []);
        given[batch.Key] = batch.BodyDigest;
    }

    /// <summary>Records a disk rollback. The lock may regress, but the replica must not contradict earlier signatures.</summary>
    public void Forgets(SimulatedReplica replica)
    {
        var memory = _memories[replica.Node];
        memory.Begun = Epoch.Genesis;
        foreach (var witness in memory.Witnesses.Values)
            (witness.Lock, witness.WrittenLock, witness.HasForgotten) = (View.Genesis, View.Genesis, true);
    }

    /// <summary>
    /// Checks only a replica's commits from now on, not its signatures. After a disk rollback, all peers that saw those signatures may be
    /// down or Byzantine.
    /// </summary>
    public void Excuse(SimulatedReplica replica)
    {
        _memories[replica.Node].IsExcused = true;
        LeaveModel();
    }

    /// <summary>Replays no further steps.</summary>
    internal void LeaveModel() => _model.End();

    /// <summary>Checks ExecutedOnce on all running honest replicas.</summary>
    public void CheckExecuted()
    {
        foreach (var replica in _cluster.Replicas)
        {
            if (replica is { IsUp: true, Behaviour: null })
                CheckExecuted(replica);
        }
    }

    /// <summary>
    /// Which checkers may fail the simulations of this thread by default. Tests set it to see whether the Dafny model alone finds a
    /// violation.
    /// </summary>
    internal static Judges DefaultJudges
    {
        get => s_judges ?? Judges.Both;
        set => s_judges = value;
    }

    /// <summary>Runs a check so that it updates its state, and ignores any violation that it finds.</summary>
    private static void Ignore(Action check)
    {
        try
        {
            check();
        }
        catch (InvariantBrokenException)
        {
            // Only the Dafny model may fail this run.
        }
    }

    private void Observe(SimulatedReplica replica, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        Steps++;
        var witness = _memories[replica.Node].Of(replica.Epoch);
        _ledger.Note(happened);
        if (replica.Behaviour is not null)
            return;
        if (!_memories[replica.Node].IsExcused)
            CheckRecord(replica, witness, happened is ReplicaEvent.Started);
        for (var i = 0; i < effects.Length; i++)
        {
            if (effects[i] is Effect.BeginEpoch && i < effects.Length - 1)
                throw new InvariantBrokenException(
                    "OneEpochAtATime", $"{replica.Id} continues with {effects[i + 1]} after the end of its epoch");
            if (effects[i] is Effect.EnteredView { Reason: EntryReason.QuorumCertificate or EntryReason.TimeoutCertificate } entered
                && !_ledger.LastOpened(entered.View, entered.Reason))
                throw new InvariantBrokenException(
                    "EnterOnlyWithCertificate", $"{replica.Id} entered {entered.View} by {entered.Reason} on {happened}");
        }

        var holdings = replica.Replica.Holdings;
        if (!IsBounded(holdings, replica.Epoch))
            throw new InvariantBrokenException("BoundedState", $"{replica.Id} keeps {holdings}");
    }

    private bool IsBounded(Holdings holdings, SimulatedEpoch epoch)
    {
        var committee = epoch.Committee;
        var peers = committee.Size - 1;
        if (!_bounds.TryGetValue(committee.Epoch, out var mempool))
            _bounds.Add(committee.Epoch, mempool = MempoolBounds.Of(_cluster.Options with { Limits = epoch.Limits }, committee));
        return holdings.Blocks <= _cluster.Options.UncommittedBlocks
            && holdings.OwnCommands <= mempool.OwnCommands
            && holdings.OwnBytes <= mempool.OwnBytes
            && holdings.Commands <= mempool.OwnCommands + (peers * (long)mempool.PeerCommands)
            && holdings.Bytes <= mempool.OwnBytes + (peers * mempool.PeerBytes)
            && holdings.Shares <= Holdings.MaxShares(committee)
            && holdings.Orphans <= Holdings.MaxOrphans(committee);
    }

    private static void CheckRecord(SimulatedReplica replica, Witness witness, bool started)
    {
        if (replica.Replica.Record.HighTc is { } timeout && timeout.Statement.Epoch != replica.Replica.Epoch)
            throw new InvariantBrokenException("OneEpochAtATime", $"{replica.Id} keeps {timeout} in {replica.Replica.Epoch}");
        var @lock = replica.Replica.Record.Lock.View;
        // The lock must never move back, except that a restart may return to the lock on disk.
        var min = started ? replica.Disk.Record?.Lock.View ?? View.Genesis : witness.Lock;
        if (@lock < min || @lock < witness.WrittenLock)
            throw new InvariantBrokenException(
                "LockMonotone",
                $"the lock of {replica.Id} fell from {(min > witness.WrittenLock ? min : witness.WrittenLock)} to {@lock}");
        witness.Lock = @lock;
    }

    private void CheckEffect(SimulatedReplica replica, Effect effect)
    {
        if (replica.Behaviour is not null)
            return;
        var memory = _memories[replica.Node];
        var witness = memory.Of(replica.Epoch);
        if (effect is Effect.Commit decided)
            CheckCommit(replica, decided.Blocks);
        if (effect is Effect.BeginEpoch begin)
            CheckSuccessor(replica, begin);
        if (memory.IsExcused)
            return;
        switch (effect)
        {
            case Effect.BeginEpoch begun:
                memory.Begun = begun.Certificate.Epoch.Next;
                break;
            case Effect.Persist { Record.Epoch: var epoch } when epoch < memory.Begun:
                throw new InvariantBrokenException("OneEpochAtATime", $"{replica.Id} continues in {epoch} after it began {memory.Begun}");
            case Effect.Persist persist:
                witness.WrittenLock = persist.Record.Lock.View;
                if (persist.Record.LastVote is { } written)
                    CheckWritten(replica, witness, written.Statement);
                if (persist.Block is { } own)
                    _ledger.Note(own);
                break;
            case Effect.Send { Message: Vote vote }:
                RequireVote(replica, witness, vote.Statement, vote);
                break;
            case Effect.Send { Message: Complaint complaint }:
                CheckComplaint(replica, witness, complaint);
                break;
            case Effect.Broadcast { Message: Proposal proposal }:
                CheckProposal(replica, witness, proposal);
                CheckPayload(replica, proposal.Block);
                break;
            case Effect.CombineVotes combine when IncludesOwn(replica, combine.Shares):
                RequireVote(replica, witness, combine.Statement, combine);
                break;
            case Effect.CombineComplaints combine when IncludesOwn(replica, combine.Shares):
                RequireWritten(replica.Disk.Record?.HighestComplaint >= combine.Statement.View, replica, combine);
                break;
            default:
                break;
        }
    }

    private static void CheckWritten(SimulatedReplica replica, Witness witness, VoteStatement vote)
    {
        if (witness.LastVote == vote)
            return;
        // After a disk rollback, the record may contain an earlier vote again. That is no new vote.
        if (witness.HasForgotten && witness.Votes.TryGetValue(vote.Step, out var earlier) && earlier == vote)
            return;
        if (witness.LastVote is { } last && vote.Step <= last.Step)
            throw new InvariantBrokenException("VotesMonotone", $"{replica.Id} votes for {vote} after {last}");
        if (vote.View <= witness.Complained)
            throw new InvariantBrokenException(
                "VotesMonotone", $"{replica.Id} votes for {vote} after its complaint about {witness.Complained}");
        witness.LastVote = vote;
        witness.Votes.Add(vote.Step, vote);
    }

    /// <summary>
    /// Checks that a vote was written to disk before it is used. It need not be the latest one, since votes may be resent.
    /// </summary>
    private static void RequireVote(SimulatedReplica replica, Witness witness, VoteStatement vote, object signed)
    {
        RequireWritten(witness.Votes.TryGetValue(vote.Step, out var written), replica, signed);
        if (vote != written)
            throw new InvariantBrokenException("VotesMonotone", $"{replica.Id} uses {signed} after its vote for {written}");
    }

    private static void CheckProposal(SimulatedReplica replica, Witness witness, Proposal proposal)
    {
        var block = proposal.Block;
        var written = replica.Disk.Record is { } record ? RecordOutline.Of(record) : null;
        // The record on disk must name the proposal, reserve its view, or be later: a group commit may have written a later record already.
        var isCovered = written?.Reserved >= block.View || written?.LastProposal?.View > block.View;
        RequireWritten(isCovered || written?.LastProposal?.Block == block.Id, replica, proposal);
        if (witness.LastProposal is { } last && block.Id != last.Id && block.View <= last.View)
            throw new InvariantBrokenException("ProposalsMonotone", $"{replica.Id} proposes {block} after {last}");
        witness.LastProposal = block;
    }

    /// <summary>An honest leader's block must be valid. Simulated blocks skip the decoder, which would reject oversized ones.</summary>
    private static void CheckPayload(SimulatedReplica replica, Block block)
    {
        var (commands, bytes) = (0, 0);
        foreach (var batch in block.Batches)
        {
            commands += batch.Count;
            bytes += batch.Encoded.Length;
            if (batch.ValidUntil < block.Height)
                throw new InvariantBrokenException("OnlyWhatWasGiven", $"{replica.Id} proposes {block} with {batch}, which has expired");
        }

        var limits = replica.Epoch.Limits;
        if (commands > limits.MaxBlockCommands || bytes > limits.MaxBlockBytes)
            throw new InvariantBrokenException("BoundedState", $"{replica.Id} proposes {block} of {commands} commands and {bytes} bytes");
    }

    private static void CheckComplaint(SimulatedReplica replica, Witness witness, Complaint complaint)
    {
        RequireWritten(
            replica.Disk.Record is { } record && record.HighestComplaint >= complaint.Statement.View
                && (record.LastVote == complaint.LastVote || record.LastVote?.Statement.View > complaint.Statement.View),
            replica,
            complaint);
        if (complaint.Statement.View > witness.Complained)
            witness.Complained = complaint.Statement.View;
    }

    private static bool IncludesOwn(SimulatedReplica replica, ImmutableArray<SignatureShare> shares)
    {
        foreach (var share in shares)
        {
            if (share.Signer == replica.Id)
                return true;
        }

        return false;
    }

    private static void RequireWritten(bool written, SimulatedReplica replica, object signed)
    {
        if (!written)
            throw new InvariantBrokenException("RecordBeforeVote", $"{replica.Id} uses {signed} before its record is written");
    }

    private void CheckCommit(SimulatedReplica replica, ImmutableArray<Block> blocks)
    {
        var expected = replica.Committed.Count;
        foreach (var block in blocks)
        {
            _ledger.Note(block);
            var height = (int)block.Height.Number;
            if (height != ++expected || height > _chain.Count)
                throw new InvariantBrokenException("CommitOldestFirst", $"{replica.Id} commits {block}, the {expected}th");
            if (height == _chain.Count)
                Extend(replica, block);
            if (block.Epoch != replica.Epoch.Committee.Epoch)
                throw new InvariantBrokenException(
                    "OneEpochAtATime", $"{replica.Id} commits {block} of {block.Epoch} in {replica.Epoch.Committee.Epoch}");
            if (_chain[height] != block.Id)
                throw new InvariantBrokenException(
                    "CommitsLinear", $"{replica.Id} commits {block} where another committed {_chain[height]}");
        }

        if (!_ledger.MayCommit(blocks[^1]))
        {
            throw new InvariantBrokenException(
                "NoCommitWithoutChain",
                $"{replica.Id} commits {blocks[^1]} without the certificates that the rules of {replica.Epoch.Rules.Name} ask for");
        }
    }

    /// <summary>All replicas must open the epoch with the same child of the closing block.</summary>
    private void CheckSuccessor(SimulatedReplica replica, Effect.BeginEpoch begin)
    {
        var opening = Block.Opening(replica.Epoch.Committee.Chain, begin.Closing);
        var height = (int)opening.Height.Number;
        if (height == _chain.Count && _isClosed)
        {
            _chain.Add(opening.Id);
            _distinct.Add(_distinct[^1]);
            _isClosed = false;
        }

        if (height >= _chain.Count || _chain[height] != opening.Id || begin.Certificate.Statement.Opening != opening.Id)
            throw new InvariantBrokenException(
                "OneSuccessor", $"{replica.Id} begins {opening.Epoch} with {opening} on {begin.Closing}, unlike the other replicas");
        _ledger.Note(opening);
    }

    private void Extend(SimulatedReplica replica, Block block)
    {
        if (_isClosed)
            throw new InvariantBrokenException(
                "NothingAboveClosingBlock", $"{replica.Id} commits {block} above the block that closed the epoch");
        if (block.Parent != _chain[^1])
            throw new InvariantBrokenException(
                "CommitsLinear", $"{replica.Id} commits {block} on {block.Parent} where another committed {_chain[^1]}");
        _chain.Add(block.Id);
        CheckTime(replica, block);
        if (EpochChange.In(block) is not null)
        {
            _isClosed = true;
            _distinct.Add(_ordered.Count);
            return;
        }

        foreach (var batch in block.Batches)
        {
            if (_given.TryGetValue(batch.Client, out var given)
                && !(given.TryGetValue(batch.Key, out var body) && body == batch.BodyDigest))
                throw new InvariantBrokenException(
                    "OnlyWhatWasGiven", $"{replica.Id} commits {batch} in {block}, which its client did not submit");
            if (batch.ValidUntil < block.Height)
                throw new InvariantBrokenException(
                    "OnlyWhatWasGiven", $"{replica.Id} commits {batch} in {block}, above the last height that its client allows");
            for (var i = 0; i < batch.Count; i++)
                _ordered.Add((batch.Client, batch.FirstSequence + i));
        }

        _distinct.Add(_ordered.Count);
    }

    private void CheckTime(SimulatedReplica replica, Block block)
    {
        // In the one-round protocol, each consecutive Byzantine leader may add one clock tolerance (BlockClock.IsFromTheFuture).
        var committee = _cluster.Keys.Committee;
        var tolerances = committee.Resilience == Resilience.OneFifth ? committee.MaxFaulty + 1 : 1;
        var latest = SimulatedReplica.FirstDay + _cluster.Now + SimulatedReplica.MaxAhead + (tolerances * _cluster.Options.ClockTolerance);
        if (block.Time < _time || block.Time > latest || (block.Time is null) == _cluster.Options.Limits.TimedBlocks)
        {
            throw new InvariantBrokenException(
                "TimeGoesOn", $"{replica.Id} commits {block} of {block.Time:O} after one of {_time:O}; the latest allowed is {latest:O}");
        }

        _time = block.Time;
    }

    private void CheckExecuted(SimulatedReplica replica, Block block, IReadOnlyList<BatchResults> results)
    {
        if (replica.Behaviour is null)
            CheckExecuted(replica);
    }

    private void CheckExecuted(SimulatedReplica replica)
    {
        var height = (int)replica.State.Height.Number;
        if (height >= _distinct.Count || replica.State.CommandsExecuted != _distinct[height])
            throw new InvariantBrokenException(
                "ExecutedOnce",
                $"{replica.Id} executed {replica.State.CommandsExecuted} commands up to {height}, "
                + $"where {_distinct[^1]} are ordered in all");
    }

    /// <summary>One replica's history across restarts.</summary>
    private sealed class Memory
    {
        public Dictionary<Epoch, Witness> Witnesses { get; } = [];

        public Epoch Begun { get; set; }

        public bool IsExcused { get; set; }

        public Witness Of(SimulatedEpoch epoch)
        {
            if (!Witnesses.TryGetValue(epoch.Committee.Epoch, out var witness))
                Witnesses.Add(epoch.Committee.Epoch, witness = new Witness());
            return witness;
        }
    }

    /// <summary>One replica's history within an epoch.</summary>
    private sealed class Witness
    {
        public VoteStatement? LastVote { get; set; }

        public Dictionary<Step, VoteStatement> Votes { get; } = [];

        public Block? LastProposal { get; set; }

        public bool HasForgotten { get; set; }

        public View Complained { get; set; }

        public View Lock { get; set; }

        public View WrittenLock { get; set; }
    }
}

/// <summary>The checkers that may fail a simulation.</summary>
[Flags]
internal enum Judges
{
    /// <summary>The invariants of docs/internals/protocol.md.</summary>
    Invariants = 1,

    /// <summary>The model of docs/internals/proofs.md.</summary>
    Model = 2,

    Both = Invariants | Model,
}
