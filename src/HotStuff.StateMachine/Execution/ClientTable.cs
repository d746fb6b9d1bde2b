using System.Buffers;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Ensures exactly-once execution by tracking each client's executed commands and recent results. It is replicated state, determined solely
/// by the sequence of executed batches.
/// </summary>
/// <remarks>
/// <para>Let <c>low</c> be the number up to which all of a client's commands have run (initially 0), <c>highest</c> the highest that has
/// run, and W the <see cref="ProtocolLimits.ClientWindow"/>. For sequence number s:</para>
/// <list type="number">
/// <item>s has run and s is at most highest - W: <see cref="CommandStatus.ResultForgotten"/>.</item>
/// <item>s has run otherwise: the original result if it is kept, else <see cref="CommandStatus.ResultForgotten"/>.</item>
/// <item>s is above low + W: <see cref="CommandStatus.OutsideWindow"/>, and it does not run.</item>
/// <item>Otherwise it runs, and its result is kept. From typed format 4, the result of a typed read is only sent.</item>
/// </list>
/// <para>From typed format 5, results are kept only until a later batch of the client acknowledges them (<see cref="BatchMarks"/>).</para>
/// <para>Results are kept in one flat reply buffer per batch. Two limits protect memory; neither affects exactly-once execution. Beyond
/// <see cref="MaxKeptBytes"/> in total, the oldest results of any client are evicted. Beyond <see cref="ProtocolLimits.MaxBlockBytes"/> per
/// batch (plus two bytes per command), results are not kept, since short commands can have long results. A client without results costs
/// about 200 bytes, plus at most W/8 if its sequence has gaps.</para>
/// <para>Beyond <see cref="ProtocolLimits.MaxSessions"/>, the least recently active session is evicted. It then gets
/// <see cref="CommandStatus.SessionExpired"/>. Session ids contain a birth height.
/// The table opens no session born at or below the highest evicted birth, or in the future. So no command runs twice, and a long-idle
/// client must start a new session.</para>
/// <para>With separate authorities, <see cref="AuthorityShares"/> chooses the sessions and results to evict.</para>
/// </remarks>
internal sealed class ClientTable
{
    /// <summary>
    /// Maximum total size of a block's long results. It also limits a batch's reply, unless the block size limit is higher.
    /// </summary>
    internal const int MaxLongBytes = 8 * 1024 * 1024;

    // This snapshot format version adds grants and revocations to that of the SessionRules.
    private const byte Granted = 3;

    private readonly SessionRules _rules;
    private ProtocolLimits _limits;
    private readonly Dictionary<ClientId, ClientSession> _sessions = [];
    private readonly LinkedList<ClientSession> _byActivity = [];
    private readonly LinkedList<KeptResults> _kept = [];
    private ReplyWriter _results;
    private readonly List<Run> _runs = [];
    private long _forgottenBirth = -1;
    private long _keptSoFar;
    private AuthorityShares? _shares;

    // The earlier execution of the current batch; default if all its results have been evicted.
    private Execution _ranBefore;

    // Whether the current batch got a result of a batch with the same commands under other numbers. That result belongs to the command at
    // another position, so a receipt would be false.
    private bool _isShifted;

    /// <summary>Creates an empty table.</summary>
    public ClientTable(ProtocolLimits limits)
        : this(limits, access: null)
    {
    }

    internal ClientTable(ProtocolLimits limits, ClientAccess? access)
    {
        _limits = limits;
        _rules = SessionRules.Of(limits);
        _results = new ReplyWriter(limits, _rules);
        Access = access;
        CommandLedger = CommandLedger.Under(limits);
        AdoptAuthorities(height: -1);
    }

    internal ProtocolLimits Limits => _limits;

    /// <summary>Null on chains without access control.</summary>
    internal ClientAccess? Access { get; }

    /// <summary>Null without a command quota.</summary>
    internal CommandLedger? CommandLedger { get; set; }

    /// <summary>Is told the result of each command that runs.</summary>
    internal Inspector? Inspector { get; set; }

    internal IExecutionObserver? Observer { get; set; }

    /// <summary>Null outside a <see cref="ReplicatedState"/>.</summary>
    internal RequestGuard? Guard { get; set; }

    /// <summary>The chain to which session ids are bound.</summary>
    internal ChainId Chain { get; set; }

    /// <summary>The <see cref="BatchResults.Settled"/> of the next results. Not replicated.</summary>
    internal View Settled { get; set; }

    /// <summary>Number of retained sessions.</summary>
    public int Sessions => _sessions.Count;

    /// <summary>Bytes of retained results, up to <see cref="MaxKeptBytes"/>.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>Maximum size of the retained results: that of 64 full blocks, unless the chain sets its own limit.</summary>
    public long MaxKeptBytes => _limits.KeptResultBytes;

    /// <summary>Counters since process start. Not replicated.</summary>
    public ClientTableCounters Counters { get; private init; } = new();

    /// <summary>Adopts an epoch's limits, evicting the oldest sessions and results as needed. A salvage ends all sessions.</summary>
    internal void Enter(ProtocolLimits limits, Height height)
    {
        while (limits.History != _limits.History && _sessions.Count > 0)
            EvictOne();
        _limits = limits;
        CommandLedger = CommandLedger.Under(limits, CommandLedger);
        AdoptAuthorities(height.Number);
        foreach (var revocation in limits.Revoked.All)
            Access?.Add(revocation);
        _results = new ReplyWriter(limits, _rules);
        while (_sessions.Count > limits.MaxSessions)
            EvictOne();
        foreach (var session in _byActivity)
            ForgetOld(session);
        ForgetBeyondCapacity();
    }

    /// <summary>
    /// Applies a batch's unexecuted commands, given the first command's context, and returns the results of all its commands.
    /// </summary>
    public BatchResults Execute(CommandBatch batch, IStateMachine machine, in CommandContext first) =>
        Execute(batch, machine, first, ResultBudget.OfBlock);

    /// <summary>Bytes of long results in the last batch.</summary>
    internal ResultBudget LongBytes => _results.LongBytes;

    /// <summary>Executes a batch with a budget of <paramref name="room"/> bytes for long results.</summary>
    internal BatchResults Execute(CommandBatch batch, IStateMachine machine, CommandContext first, ResultBudget room)
    {
        var height = first.Height;
        _results.Begin(room);
        if (FindOrOpen(batch, height, out var refusal) is not { } session)
            return AllRefused(batch, refusal, height);

        if (FindSame(session, batch) is { } same)
        {
            Counters.DuplicatesSuppressed += batch.Count;
            return same.For(batch, Settled);
        }

        Apply(session, batch, machine, first with { Client = batch.Client });
        // The batch may have presented a grant.
        _shares?.MarkUsed(session);
        var (kept, sent) = _results.ToArrays();
        // A session never changes its member, and none of its commands is executed before it has one.
        var origin = _limits.Format.HasLastingReceipts && first.Time is { } time
            ? Origin.Of(time.ToUnixTimeMilliseconds(), session.Grant is { } grant ? new Digest(grant.OwnerBytes.Span) : default)
            : null;
        var execution = _runs.Count > 0 ? new Execution(height, batch.BodyDigest, origin) : _ranBefore;
        var results = ResultsOf(batch, kept, execution);
        if (_limits.Format.ForgetsAcknowledgedResults)
            ForgetUpTo(session, BatchMarks.AcknowledgedBy(batch));
        Keep(session, results);
        return Provable(kept.Equals(sent) ? results : results.ToSend(sent, _results.HasReads), batch);
    }

    /// <summary>A client's highest executed sequence number; 0 for an unknown client.</summary>
    public long HighestOf(ClientId client) => _sessions.TryGetValue(client, out var session) ? session.Window.Highest : 0;

    internal bool HasRun(ClientId client, long sequence) => _sessions.GetValueOrDefault(client)?.Window.Contains(sequence) == true;

    internal ClientGrant? GrantOf(ClientId client) => _sessions.GetValueOrDefault(client)?.Grant;

    /// <summary>Whether the batch's session is unknown, and too old to be opened.</summary>
    internal bool HasExpired(CommandBatch batch) =>
        !_sessions.ContainsKey(batch.Client) && (MayHaveBeenEvicted(batch) || IsOfLostHistory(batch));

    /// <summary>Opens a session that has a grant, without checking any signature. Only for a chain in memory.</summary>
    internal void Admit(ClientId client, ClientGrant grant) => Open(client, new SequenceWindow()).Grant = grant;

    /// <summary>Returns a batch's results; null unless all its commands have executed.</summary>
    public BatchResults? Find(CommandBatch batch)
    {
        if (!_sessions.TryGetValue(batch.Client, out var session))
            return null;
        for (var offset = 0; offset < batch.Count; offset++)
        {
            if (!session.Window.Contains(batch.FirstSequence + offset))
                return null;
        }

        if (FindSame(session, batch) is { } results)
            return results.For(batch, Settled);
        _results.Begin(ResultBudget.OfBlock);
        (_ranBefore, _isShifted) = (default, false);
        for (var offset = 0; offset < batch.Count; offset++)
            WriteOld(session, batch, batch.FirstSequence + offset);
        return Provable(ResultsOf(batch, _results.ToArrays().Sent, _ranBefore), batch);
    }

    private BatchResults Provable(BatchResults results, CommandBatch batch) => _isShifted ? results : results.For(batch, Settled);

    private void AdoptAuthorities(long height)
    {
        if (Access is null || _limits.Authorities is not { } authorities)
            return;
        Access.Authorities = authorities;
        Access.Owners = new EpochOwners(authorities, _limits.Owners);
        // A replica that restores a snapshot binds these grants with this epoch's list too.
        foreach (var session in _byActivity)
            session.Grant = session.Grant?.BoundTo(Access.Owners);
        Access.IsSeparated = _limits.Format.SeparatesAuthorities;
        if (!Access.IsSeparated)
            return;
        _shares = new AuthorityShares(authorities, _shares, height);
        foreach (var session in _byActivity)
            _shares.MarkUsed(session);
    }

    private BatchResults ResultsOf(CommandBatch batch, ReadOnlyMemory<byte> encoded, Execution execution) =>
        new(batch.Client, batch.FirstSequence, batch.Count, encoded, _rules.ForReceipts(execution));

    // Marks the session as most recently used. Returns null if the session is new and none of the commands may run.
    private ClientSession? FindOrOpen(CommandBatch batch, Height height, out CommandStatus refusal)
    {
        refusal = CommandStatus.OutsideWindow;
        if (_sessions.TryGetValue(batch.Client, out var session))
        {
            _byActivity.Remove(session.Activity);
            _byActivity.AddLast(session.Activity);
            _shares?.MarkUsed(session);
            return session;
        }

        if (HasExpired(batch) || _rules.IsBornAfter(batch.Client, height))
        {
            refusal = CommandStatus.SessionExpired;
            return null;
        }

        if (batch.FirstSequence > _limits.ClientWindow)
            return null;
        if (_sessions.Count == _limits.MaxSessions)
            EvictOne();
        return Open(batch.Client, new SequenceWindow());
    }

    private bool IsOfLostHistory(CommandBatch batch) =>
        _limits.History > 0 && batch.Proof is { } proof && batch.Client.MarkFor(Chain, proof.SessionKey.Span) != _limits.SessionMark;

    private bool MayHaveBeenEvicted(CommandBatch batch) =>
        batch.Client.Birth.Number <= _forgottenBirth && _shares?.StartsNewSession(batch) != true;

    private ClientSession Open(ClientId client, SequenceWindow window)
    {
        var session = new ClientSession(client, window);
        _sessions.Add(client, session);
        _byActivity.AddLast(session.Activity);
        return session;
    }

    private void EvictOne()
    {
        var session = _shares?.SessionToEvict ?? _byActivity.First!.Value;
        while (!session.Kept.IsEmpty)
            Forget(session.Kept[0]);
        _byActivity.Remove(session.Activity);
        _sessions.Remove(session.Client);
        session.Share?.Evict(session);
        _forgottenBirth = _rules.ForgottenBirthAfter(session.Client, _forgottenBirth);
        Counters.SessionsEvicted++;
    }

    private BatchResults AllRefused(CommandBatch batch, CommandStatus refusal, Height height)
    {
        for (var i = 0; i < batch.Count; i++)
            _results.WriteStatus(refusal);
        if (refusal == CommandStatus.OutsideWindow)
            Counters.OutsideWindow += batch.Count;
        else
            Counters.SessionExpired += batch.Count;
        return ResultsOf(batch, _results.ToArrays().Kept, new Execution(height, batch.BodyDigest));
    }

    // Most duplicates repeat a whole batch, so its results can be reused.
    private BatchResults? FindSame(ClientSession session, CommandBatch batch) =>
        !IsForgotten(session, batch.FirstSequence) && session.Find(batch.FirstSequence) is { } results
        && results.FirstSequence == batch.FirstSequence && results.Count == batch.Count
            ? results
            : null;

    private bool IsForgotten(ClientSession session, long sequence) => sequence <= session.Window.Highest - _limits.ClientWindow;

    // Fills _results for all commands, and _runs for the new ones.
    private void Apply(ClientSession session, CommandBatch batch, IStateMachine machine, CommandContext context)
    {
        _runs.Clear();
        (_ranBefore, _isShifted) = (default, false);
        var window = session.Window;
        var run = default(Run);
        var sequence = batch.FirstSequence;
        foreach (var command in batch)
        {
            if (sequence <= window.Low + _limits.ClientWindow && !window.Contains(sequence))
            {
                if (run.Count == 0)
                    run = new Run(sequence, 0, _results.Length, 0);
                Observer?.Begin(context, sequence, command.Span);
                ApplyMarked(session, machine, context, command.Span);
                window.Add(sequence);
                run = run with { Count = run.Count + 1 };
            }
            else
            {
                EndRun(ref run);
                WriteOld(session, batch, sequence);
            }

            sequence++;
            context = context with { Position = context.Position + 1 };
        }

        EndRun(ref run);
    }

    private void ApplyMarked(ClientSession session, IStateMachine machine, in CommandContext context, ReadOnlySpan<byte> command)
    {
        var isRead = !_limits.Format.KeepsReads && machine is IStoredMachine stored && stored.IsRead(command);
        var kind = isRead ? CallKind.Query : CallKind.Command;
        using var mark = Guard is null ? default : Guard.Begin(kind, context.Height, session.Grant, command);
        if (Access is null)
            Apply(machine, context, command, isRead);
        else
            ApplyAllowed(session, machine, context, command, isRead);
    }

    private void Apply(IStateMachine machine, in CommandContext context, ReadOnlySpan<byte> command, bool isRead)
    {
        var hasResult = true;
        try
        {
            if (isRead && Guard is not null)
                hasResult = Guard.ApplyRead(machine, context, command, _results.OpenRead());
            else
                machine.Apply(context, command, isRead ? _results.OpenRead() : _results.OpenResult());
        }
        catch (Exception exception)
        {
            FailedCommand.Note(exception, context);
            throw;
        }

        if (hasResult)
        {
            Inspector?.NoteResult(context, command, _results.Open);
            Observer?.Executed(context, command, _results.Open);
        }
        else
        {
            Observer?.Skipped(context, command);
        }

        if (Inspector is { Machine.WasRepeated: true })
            Counters.DuplicatesSuppressed++;
        else
            Counters.CommandsExecuted++;
        _results.CloseResult(hasResult ? CommandStatus.Executed : CommandStatus.ResultForgotten);
    }

    private void ApplyAllowed(
        ClientSession session, IStateMachine machine, in CommandContext context, ReadOnlySpan<byte> command, bool isRead)
    {
        var (access, isAboutRights) = (Access!, RightsCommand.Is(command));
        var denial = isAboutRights
            ? access.Apply(session, context, command)
            : access.WhyNot(session.Grant, context.Time) ?? machine.WhyDenied(session.Grant!, command, isQuery: false);
        if (denial is null && !isAboutRights)
        {
            Apply(machine, context with { Grant = session.Grant }, command, isRead);
            return;
        }

        Counters.CommandsExecuted++;
        var caller = context with { Grant = session.Grant };
        if (denial is not null)
            Inspector?.NoteDenial(caller, command, denial);
        if (isAboutRights)
            Observer?.ChangedRights(caller, command, denial);
        else
            Observer?.Denied(caller, command, denial!);
        _results.OpenResult().Write(Encoding.UTF8.GetBytes(denial ?? ""));
        _results.CloseResult(denial is null ? CommandStatus.Executed : CommandStatus.Denied);
    }

    private void EndRun(ref Run run)
    {
        if (run.Count == 0)
            return;
        _runs.Add(run with { End = _results.Length });
        run = default;
    }

    private void WriteOld(ClientSession session, CommandBatch batch, long sequence)
    {
        if (!session.Window.Contains(sequence))
        {
            _results.WriteStatus(CommandStatus.OutsideWindow);
            Counters.OutsideWindow++;
            return;
        }

        Counters.DuplicatesSuppressed++;
        var ran = IsForgotten(session, sequence) ? null : session.Find(sequence);
        if (ran?.Execution is { } execution && execution.Commands != batch.BodyDigest)
        {
            _results.WriteStatus(CommandStatus.NumberTaken);
        }
        else if (ran?.Find(sequence) is { Status: CommandStatus.Executed or CommandStatus.Denied } kept)
        {
            _ranBefore = ran.Execution ?? default;
            _isShifted |= ran.FirstSequence != batch.FirstSequence || ran.Count != batch.Count;
            _results.OpenResult().Write(kept.Result.Span);
            _results.CloseResult(kept.Status);
        }
        else
        {
            _results.WriteStatus(CommandStatus.ResultForgotten);
        }
    }

    private void Keep(ClientSession session, BatchResults results)
    {
        foreach (var run in _runs)
        {
            // Usually the whole buffer is shared. Partial runs are copied, so that no small slice keeps a large buffer alive.
            Keep(new KeptResults(session, run.Count == results.Count
                ? results
                : new BatchResults(
                    session.Client, run.First, run.Count, results.Encoded[run.Start..run.End].ToArray(), results.Execution)));
        }

        ForgetOld(session);
        ForgetBeyondCapacity();
    }

    private void ForgetOld(ClientSession session) => ForgetUpTo(session, session.Window.Highest - _limits.ClientWindow);

    private void ForgetUpTo(ClientSession session, long sequence)
    {
        while (!session.Kept.IsEmpty && session.Kept[0].Value.Results.LastSequence <= sequence)
            Forget(session.Kept[0]);
    }

    private void ForgetBeyondCapacity()
    {
        while (KeptBytes > MaxKeptBytes)
            Forget(_shares?.ResultsToForget ?? _kept.First!);
    }

    private void Keep(KeptResults kept)
    {
        kept.Owner.Keep(_kept.AddLast(kept with { Order = _keptSoFar++ }));
        KeptBytes += kept.Bytes;
    }

    private void Forget(LinkedListNode<KeptResults> node)
    {
        KeptBytes -= node.Value.Bytes;
        node.Value.Owner.Forget(node);
        _kept.Remove(node);
    }

    private byte Version => Access is not null ? Granted : _rules.SnapshotVersion;

    /// <summary>Writes clients in order of activity, then results in order of execution. Equal tables write equal bytes.</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        WriteClients(destination);
        foreach (var kept in _kept)
            WriteResults(destination, kept.Results, _limits.Format);
    }

    /// <summary>
    /// Starts a <see cref="Snapshot"/> that any thread may write. Results are immutable, so they are not copied up front.
    /// </summary>
    internal IStateSnapshot BeginSnapshot() =>
        new JoinedSnapshot(new WrittenSnapshot(WriteClients), new ResultsSnapshot([.. _kept.Select(kept => kept.Results)], _limits.Format));

    private void WriteClients(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 8 + 4 + 4));
        writer.Byte(Version);
        _rules.WriteForgottenBirth(ref writer, _forgottenBirth);
        writer.Int32(_sessions.Count);
        writer.Int32(_kept.Count);
        destination.Advance(writer.Length);
        Access?.Snapshot(destination);
        _shares?.Snapshot(destination);
        CommandLedger?.Snapshot(destination);

        foreach (var session in _byActivity)
        {
            writer = new CanonicalWriter(destination.GetSpan(ClientId.Size));
            writer.UInt128(session.Client.Value);
            destination.Advance(writer.Length);
            session.Window.Snapshot(destination);
            if (Access is not null)
                WriteGrant(destination, session.Grant);
        }
    }

    private static int WriteResults(IBufferWriter<byte> destination, BatchResults results, ChainFormat format)
    {
        var writer = new CanonicalWriter(destination.GetSpan(ClientId.Size + 8 + 4 + 8 + Digest.Size + Origin.Size + 4));
        writer.UInt128(results.Client.Value);
        writer.Int64(results.FirstSequence);
        writer.Int32(results.Count);
        if (results.Execution is { } execution)
        {
            writer.Int64(execution.Height.Number);
            writer.Digest(execution.Commands);
            if (format.HasLastingReceipts)
                Origin.Write(ref writer, execution.Origin);
        }

        writer.Int32(results.Encoded.Length);
        destination.Advance(writer.Length);
        destination.Write(results.Encoded.Span);
        return writer.Length + results.Encoded.Length;
    }

    /// <summary>Also accepts windows wider than the current limit.</summary>
    internal static ClientTable? TryRead(
        ref CanonicalReader reader, ProtocolLimits limits, int widestWindow, ClientTableCounters counters, ClientAccess? access = null)
    {
        var table = new ClientTable(limits, access) { Counters = counters };
        var version = reader.Byte();
        table._forgottenBirth = table._rules.ReadForgottenBirth(ref reader);
        var sessions = reader.Int32();
        var kept = reader.Int32();
        if (reader.Failed
            || version != table.Version
            || table._forgottenBirth < -1
            || sessions < 0
            || sessions > limits.MaxSessions
            || kept < 0
            || access?.TryRestore(ref reader) == false
            || table._shares?.TryRestore(ref reader) == false
            || (table.CommandLedger is { } empty && (table.CommandLedger = empty.TryRead(ref reader)) is null))
        {
            return null;
        }

        for (var i = 0; i < sessions; i++)
        {
            var client = new ClientId(reader.UInt128());
            if (SequenceWindow.TryRead(ref reader, widestWindow) is not { } window || table._sessions.ContainsKey(client))
                return null;
            var session = table.Open(client, window);
            if (access is not null && !table.TryReadGrant(ref reader, session))
                return null;
            table._shares?.MarkUsed(session);
        }

        for (var i = 0; i < kept; i++)
        {
            if (!table.TryReadKept(ref reader))
                return null;
        }

        return table.KeptBytes <= table.MaxKeptBytes ? table : null;
    }

    /// <summary>Writes the length of a session's grant (2 bytes, 0 for none) and the grant.</summary>
    private static void WriteGrant(IBufferWriter<byte> destination, ClientGrant? grant)
    {
        var encoded = grant is null ? [] : grant.Encoded.Span;
        var writer = new CanonicalWriter(destination.GetSpan(2 + encoded.Length));
        writer.UInt16((ushort)encoded.Length);
        writer.Bytes(encoded);
        destination.Advance(writer.Length);
    }

    private bool TryReadGrant(ref CanonicalReader reader, ClientSession session)
    {
        var encoded = reader.Take(reader.UInt16());
        if (!encoded.IsEmpty)
            session.Grant = ClientGrant.TryDecode(encoded.ToArray())?.BoundTo(Access!.Owners);
        return !reader.Failed && (encoded.IsEmpty || session.Grant is not null);
    }

    private bool TryReadKept(ref CanonicalReader reader)
    {
        var client = new ClientId(reader.UInt128());
        var first = reader.Int64();
        var count = reader.Int32();
        var execution = _rules.ReadExecution(ref reader);
        if (_limits.Format.HasLastingReceipts)
        {
            var (time, member) = (reader.Int64(), reader.Digest());
            execution = execution!.Value with { Origin = Origin.Of(time, member) };
            // Only zeros stand for no origin, so that each state has one encoding.
            if (execution.Value.Origin is null && (time != 0 || member != default))
                return false;
        }

        var encoded = reader.Take(reader.Int32());
        if (reader.Failed || !_sessions.TryGetValue(client, out var session)
            || BatchResults.TryRead(client, first, count, encoded.ToArray(), execution) is not { } results
            || IsForgotten(session, results.LastSequence) || !session.HasCapacityFor(results))
        {
            return false;
        }

        foreach (var result in results)
        {
            if (result.Status is not (CommandStatus.Executed or CommandStatus.ResultForgotten or CommandStatus.Denied)
                || !session.Window.Contains(result.Sequence))
            {
                return false;
            }
        }

        Keep(new KeptResults(session, results));
        return true;
    }

    // Consecutive new commands, with the byte range of their results.
    private readonly record struct Run(long First, int Count, int Start, int End);

    private sealed class ResultsSnapshot(BatchResults[] kept, ChainFormat format) : IStateSnapshot
    {
        private int _next;

        public bool WriteNext(IBufferWriter<byte> destination, int bytes)
        {
            for (var written = 0L; written < bytes && _next < kept.Length; _next++)
                written += WriteResults(destination, kept[_next], format);
            return _next < kept.Length;
        }

        public void Dispose() => Array.Clear(kept);
    }
}
