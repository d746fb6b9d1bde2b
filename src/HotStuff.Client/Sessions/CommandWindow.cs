using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Ring of commands in flight, indexed by sequence number. Not thread-safe.</summary>
/// <remarks>
/// A result that a replica sends counts as its vote, which has nothing to do with the votes of consensus. f+1 equal votes decide a result.
/// Only a replica's latest vote counts. Replicas are identified by committee position.
/// </remarks>
internal sealed class CommandWindow(int capacity, int needed)
{
    // Grows in powers of two: most clients never fill their window.
    private Slot[] _slots = new Slot[16];
    private int _needed = needed;
    private int _undecided;

    // Results that differ from the first result received for a command. Empty unless a replica lies or has forgotten a result.
    private readonly Dictionary<long, List<Rival>> _rivals = [];

    /// <summary>The lowest undecided sequence number.</summary>
    public long Oldest { get; private set; } = 1;

    public long Next { get; private set; } = 1;

    /// <summary>The chain's client window: the limit of the distance between the oldest and the newest command in flight.</summary>
    public int MaxSpan { get; set; } = int.MaxValue;

    /// <summary>Called when the last command of a batch is decided.</summary>
    public Action<OutstandingBatch>? Decided { get; init; }

    /// <summary>
    /// How many commands may be added. A delayed batch uses only the capacity of its own commands, until the span limit is reached.
    /// </summary>
    public int Room => Math.Max(0, Math.Min(capacity - _undecided, MaxSpan - (int)(Next - Oldest)));

    /// <summary>The number of undecided commands.</summary>
    public int InFlight => _undecided;

    public bool IsEmpty => Next == Oldest;

    public bool IsAlone => Next - Oldest <= 1;

    /// <summary>The size of the committee.</summary>
    public int Replicas { get; set; } = int.MaxValue;

    public long Disagreements { get; private set; }

    /// <summary>The highest height of a completed command; 0 if replicas report none.</summary>
    public Height Executed { get; private set; }

    /// <summary>Whether replicas reject this session's sequence numbers, or executed other commands under them.</summary>
    public bool IsSpent { get; private set; }

    /// <summary>Why the session's grant was denied. Its commands fail with this reason, since replicas only say that it has none.</summary>
    public string? GrantDenial { get; set; }

    /// <summary>Returns the new command's sequence number. The window must have capacity.</summary>
    public long Add(object owner, long tag, int index)
    {
        if (Next - Oldest == _slots.Length)
            Widen();
        ref var slot = ref SlotOf(Next);
        slot = new Slot { IsOpen = true, Owner = owner, Tag = tag, Index = index };
        _undecided++;
        return Next++;
    }

    private void Widen()
    {
        var narrow = _slots;
        _slots = new Slot[2 * narrow.Length];
        for (var sequence = Oldest; sequence < Next; sequence++)
            SlotOf(sequence) = narrow[sequence & (narrow.Length - 1)];
    }

    /// <summary>Requires that all commands are decided.</summary>
    public void Restart()
    {
        Oldest = Next = 1;
        IsSpent = false;
        GrantDenial = null;
    }

    /// <summary>Raises <see cref="Executed"/> to a height that an honest replica has reached.</summary>
    public void AdvanceTo(Height height) => Executed = height > Executed ? height : Executed;

    /// <summary>Lowers <see cref="Executed"/>, so that reads do not wait for blocks that a salvage discarded.</summary>
    public void RollBackTo(Height height) => Executed = height < Executed ? height : Executed;

    /// <summary>Enters an epoch and discards all votes: votes from different epochs cannot be combined.</summary>
    public void Enter(int needed)
    {
        _needed = needed;
        _rivals.Clear();
        for (var sequence = Oldest; sequence < Next; sequence++)
        {
            ref var slot = ref SlotOf(sequence);
            (slot.Answer, slot.Voters, slot.Votes, slot.HasRivals) = (default, default, 0, false);
        }
    }

    public void Attach(OutstandingBatch batch)
    {
        batch.SentAfter = Executed;
        for (var i = 0; i < batch.Count; i++)
            SlotOf(batch.FirstSequence + i).Batch = batch;
    }

    /// <summary>Finds the batch with exactly this range, unless it is fully decided.</summary>
    public OutstandingBatch? Find(long firstSequence, int count)
    {
        for (var sequence = Math.Max(firstSequence, Oldest); sequence < Math.Min(Next, firstSequence + count); sequence++)
        {
            if (SlotOf(sequence).Batch is { } batch)
                return batch.FirstSequence == firstSequence && batch.Count == count ? batch : null;
        }

        return null;
    }

    /// <summary>Whether any result belongs to an undecided command.</summary>
    public bool Needs(BatchResults results)
    {
        var end = Math.Min(Next, results.LastSequence + 1);
        for (var sequence = Math.Max(results.FirstSequence, Oldest); sequence < end; sequence++)
        {
            if (SlotOf(sequence).Batch is not null)
                return true;
        }

        return false;
    }

    /// <summary>Counts a replica's verified results and delivers decided outcomes.</summary>
    /// <remarks>The results have the digest at <paramref name="index"/> in <paramref name="signed"/>.</remarks>
    public void Vote(int replica, BatchResults results, Deliveries deliveries, SignedReply? signed = null, int index = 0)
    {
        foreach (var result in results)
        {
            if (result.Sequence < Oldest || result.Sequence >= Next)
                continue;
            ref var slot = ref SlotOf(result.Sequence);
            if (slot.Batch is not { } batch || Answer.Of(result, results.Execution, batch) is not { } answer)
                continue;
            var receipt = slot.Owner as ReceiptRequest;
            var needsSignatures = receipt is not null && answer.Status == CommandStatus.Executed;
            // Count only what a third party can check: a signature over this command alone, or over the tree of its batch.
            if (needsSignatures && (signed is null || results.Count != batch.Count || (batch.Count > 1 && signed.Tree is null)))
                continue;
            receipt?.IsMissed |= answer.Status == CommandStatus.ResultForgotten && !HasResultOf(ref slot, replica, result.Sequence);

            var isDecided = IsDecidedBy(ref slot, replica, result.Sequence, answer);
            if (!(needsSignatures ? receipt!.Add(results.Client, answer, signed!, index) : isDecided))
            {
                if (slot.HasRivals)
                    ReportDifference(ref slot, result.Sequence, leastVotes: Replicas);
                continue;
            }

            AdvanceTo(answer.Height);
            var failure = Failure(answer.Status);
            IsSpent |= failure is not (ClientFailure.None or ClientFailure.Denied);
            Decide(ref slot, result.Sequence, answer, failure, deliveries);
        }

        Advance();
    }

    /// <summary>Fails a batch's undecided commands. They stay in flight unless <paramref name="isFinal"/>.</summary>
    public void Fail(OutstandingBatch batch, ClientFailure failure, bool isFinal, Deliveries deliveries)
    {
        for (var i = 0; i < batch.Count; i++)
        {
            var sequence = batch.FirstSequence + i;
            if (sequence < Oldest)
                continue;
            ref var slot = ref SlotOf(sequence);
            if (!ReferenceEquals(slot.Batch, batch))
                continue;

            if (isFinal)
            {
                Decide(ref slot, sequence, default, failure, deliveries);
            }
            else if (slot.Owner is { } owner)
            {
                ReportDifference(ref slot, sequence, leastVotes: 2);
                deliveries.Add(owner, new CommandOutcome(sequence, slot.Tag, slot.Index, default, default, failure));
                slot.Owner = null;
            }
        }

        Advance();
    }

    /// <summary>Counts a replica's denial of a batch that it has not ordered, and fails the commands once f+1 denials are equal.</summary>
    /// <remarks>Unless the denial is final, a faulty gateway can keep its copy until an epoch allows it.</remarks>
    public void VoteDenied(int replica, OutstandingBatch batch, string reason, bool isFinal, Deliveries deliveries)
    {
        (batch.Denials ??= [])[replica] = (reason, isFinal);
        if (batch.Denials.Values.Count(denial => denial == (reason, isFinal)) < _needed)
            return;

        var answer = new Answer(CommandStatus.Denied, Encoding.UTF8.GetBytes(reason), default);
        for (var sequence = Math.Max(Oldest, batch.FirstSequence); sequence < batch.FirstSequence + batch.Count; sequence++)
        {
            ref var slot = ref SlotOf(sequence);
            if (!ReferenceEquals(slot.Batch, batch))
                continue;
            (slot.Owner as TaskCompletionSource<CommandResult>)?.TrySetException(Failures.Denied(ResultOf(answer).Span, mayRun: !isFinal));
            // A sink sees only the failure, which must then leave the outcome open.
            Decide(ref slot, sequence, answer, isFinal ? ClientFailure.Denied : ClientFailure.SessionExpired, deliveries);
        }

        Advance();
    }

    private static ClientFailure Failure(CommandStatus status) => status switch
    {
        CommandStatus.OutsideWindow or CommandStatus.SessionExpired => ClientFailure.SessionExpired,
        CommandStatus.NumberTaken => ClientFailure.SequenceNumberTaken,
        CommandStatus.Denied => ClientFailure.Denied,
        Answer.OtherCommand => ClientFailure.OtherCommandExecuted,
        _ => ClientFailure.None,
    };

    private ref Slot SlotOf(long sequence) => ref _slots[sequence & (_slots.Length - 1)];

    private bool IsDecidedBy(ref Slot slot, int replica, long sequence, in Answer answer)
    {
        // Common case: all replicas agree.
        if (slot.Votes > 0 && slot.Answer.IsSame(answer))
        {
            // There may be enough votes already, if the wait for a receipt has timed out.
            if (slot.Voters.Contains(replica))
                return slot.Votes >= _needed;
            if (slot.HasRivals)
                RemoveRivalVote(sequence, replica);
            slot.Voters.Add(replica);
            return ++slot.Votes >= _needed;
        }

        // If a replica has sent a result and later says that it has forgotten it, the result still counts while the caller waits. After
        // that, a read with differing results must not stay in the window permanently. A receipt that lacks a signer may never complete.
        if (answer.Status == CommandStatus.ResultForgotten && slot is { IsAwaited: true, Owner: not ReceiptRequest { IsMissed: true } }
            && HasResultOf(ref slot, replica, sequence))
        {
            return false;
        }

        if (slot.Votes > 0 || slot.HasRivals)
            return IsDecidedByRival(ref slot, replica, sequence, answer);

        slot.Answer = answer;
        slot.Voters.Add(replica);
        slot.Votes = 1;
        return _needed == 1;
    }

    /// <summary>
    /// Fails the caller's task if at least leastVotes replicas have sent results and they differ. The command stays in flight.
    /// </summary>
    private void ReportDifference(ref Slot slot, long sequence, int leastVotes)
    {
        if (slot.Owner is not TaskCompletionSource<CommandResult> caller || !_rivals.TryGetValue(sequence, out var rivals))
            return;
        var votes = rivals.Where(rival => rival.Answer.Status == CommandStatus.Executed).Select(rival => rival.Voters.Count)
            .Append(slot.Answer.Status == CommandStatus.Executed ? slot.Votes : 0)
            .Where(count => count > 0)
            .ToList();
        if (votes.Count > 1 && votes.Sum() >= leastVotes)
            caller.TrySetException(Failures.Differing(sequence, votes.Count, hasAll: votes.Sum() == Replicas));
    }

    private bool HasResultOf(ref Slot slot, int replica, long sequence) =>
        slot.Votes > 0 && slot.Answer.Status == CommandStatus.Executed && slot.Voters.Contains(replica)
        || slot.HasRivals && _rivals.TryGetValue(sequence, out var rivals)
            && rivals.Exists(rival => rival.Answer.Status == CommandStatus.Executed && rival.Voters.Contains(replica));

    private bool IsDecidedByRival(ref Slot slot, int replica, long sequence, Answer answer)
    {
        Disagreements++;
        if (slot.Voters.Contains(replica))
        {
            slot.Voters.Remove(replica);
            slot.Votes--;
        }

        slot.HasRivals = true;
        RemoveRivalVote(sequence, replica);
        if (!_rivals.TryGetValue(sequence, out var rivals))
            _rivals[sequence] = rivals = [];
        var rival = rivals.Find(other => other.Answer.IsSame(answer));
        if (rival is null)
            rivals.Add(rival = new Rival(answer));
        rival.Voters.Add(replica);
        return rival.Voters.Count >= _needed;
    }

    private void RemoveRivalVote(long sequence, int replica)
    {
        if (!_rivals.TryGetValue(sequence, out var rivals))
            return;

        foreach (var rival in rivals)
            rival.Voters.Remove(replica);
        rivals.RemoveAll(rival => rival.Voters.Count == 0);
    }

    private void Decide(ref Slot slot, long sequence, in Answer answer, ClientFailure failure, Deliveries deliveries)
    {
        _undecided--;
        if (--slot.Batch!.Undecided == 0)
            Decided?.Invoke(slot.Batch);
        var result = ResultOf(answer);
        if (slot.Owner is { } owner)
            deliveries.Add(owner, new CommandOutcome(sequence, slot.Tag, slot.Index, answer.Status, result, failure), answer.Height);
        if (slot.HasRivals)
            _rivals.Remove(sequence);
        slot = default;
    }

    private ReadOnlyMemory<byte> ResultOf(in Answer answer) =>
        answer.Status == CommandStatus.Denied && GrantDenial is { } cause && Ascii.Equals(answer.Result.Span, RightsCommand.NoGrant)
            ? Encoding.UTF8.GetBytes(cause)
            : answer.Result;

    private void Advance()
    {
        while (Oldest < Next && !SlotOf(Oldest).IsOpen)
            Oldest++;
    }

    private struct Slot
    {
        // Recipient of the outcome; null after a timeout.
        public object? Owner;

        // Null before the command is sent and after it is decided.
        public OutstandingBatch? Batch;
        public Answer Answer;
        public ReplicaSet Voters;
        public long Tag;
        public int Index;
        public int Votes;
        public bool HasRivals;
        public bool IsOpen;

        public readonly bool IsAwaited => Owner is not (null or TaskCompletionSource<CommandResult> { Task.IsCompleted: true });
    }

    private sealed class Rival(Answer answer)
    {
        public ReplicaSet Voters;

        public Answer Answer { get; } = answer;
    }
}

/// <summary>A replica's outcome of a command, normalized so that honest replicas agree.</summary>
/// <remarks>Result may be a denial's reason. Height is 0 if not executed or not reported.</remarks>
internal readonly record struct Answer(CommandStatus Status, ReadOnlyMemory<byte> Result, Height Height)
{
    /// <summary>Another command was executed under this sequence number. Never on the wire.</summary>
    public const CommandStatus OtherCommand = (CommandStatus)byte.MaxValue;

    /// <summary>Returns null if the result does not concern the sent batch. Unsigned commands have no execution.</summary>
    public static Answer? Of(CommandResult result, Execution? execution, OutstandingBatch sent)
    {
        if (execution is not { } ran)
            return new Answer(result.Status, result.Result, default);

        var wasExecuted = result.Status is CommandStatus.Executed or CommandStatus.ResultForgotten or CommandStatus.Denied;
        if (ran.Commands == sent.Commands)
        {
            return result.Status is CommandStatus.Executed or CommandStatus.Denied
                ? new Answer(result.Status, result.Result, ran.Height)
                : new Answer(result.Status, default, default);
        }

        if (!wasExecuted)
            return null;

        // Without the digest, the result cannot be attributed to a command.
        return new Answer(ran.Commands == default ? CommandStatus.ResultForgotten : OtherCommand, default, default);
    }

    public bool IsSame(in Answer other) => Status == other.Status && Height == other.Height && Result.Span.SequenceEqual(other.Result.Span);
}

/// <summary>A 32-byte set of committee positions.</summary>
internal struct ReplicaSet
{
    private Words _words;

    public readonly int Count
    {
        get
        {
            var count = 0;
            foreach (var word in (ReadOnlySpan<ulong>)_words)
                count += BitOperations.PopCount(word);
            return count;
        }
    }

    public readonly bool Contains(int position) => (_words[position >> 6] & Bit(position)) != 0;

    public void Add(int position) => _words[position >> 6] |= Bit(position);

    public void Remove(int position) => _words[position >> 6] &= ~Bit(position);

    private static ulong Bit(int position) => 1UL << (position & 63);

    [InlineArray(Committee.MaxSize / 64)]
    private struct Words
    {
        private ulong _first;
    }
}
