using System.Buffers;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Json;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <content>Runs requests and timers. The order of the checks is part of the format.</content>
public abstract partial class TypedStateMachine
{
    // A response is stored twice: under its request id, and in the journal.
    private const int MaxResponseBytes = 1024 * 1024;

    // A call and its response share one journal entry.
    private const int MaxCallBytes = 8 * 1024 * 1024;

    // Leaves room for the framing of a result.
    private const int MaxReadBytes = ClientTable.MaxLongBytes - 1024;

    private (int Version, Exception Exception)? _migrationFailure;

    Height IChangeFeed.LastChanged => Journal.LastChanged(_store, Clock.Read(_store));

    /// <summary>No timer is due before this time, in Unix milliseconds. Thread-safe.</summary>
    internal long NextTimerDue => Volatile.Read(ref _nextTimer);

    private int VersionBegun => IsMigrating ? _clock.Version - 1 : _clock.Version;

    void IStateMachine.Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        AdvanceClock(context);
        BeginVersions();
        RunTimers();
        _responses.ForgetOld(ref _clock);

        Caller = context.Grant;
        _store.ChargeCaller(context);
        LastRun = default;
        var request = Envelope.Read(command);
        result.Write(request.Kind switch
        {
            RequestKind.Command or RequestKind.NamedCommand => IsFormat2 ? RunOnce(request) : RunOnceInFormat1(request),
            RequestKind.Query => Read(request.Body),
            RequestKind.Tick => [(byte)AnswerKind.Answer],
            _ => [(byte)AnswerKind.NotUnderstood],
        });
        _clock.Write(_store);
        Volatile.Write(ref _nextTimer, _clock.NextTimer);
        _lastVersion = VersionBegun;
    }

    VersionStep IVersionedMachine.StepTowardsVersion(in CommandContext context)
    {
        AdvanceClock(context);
        var written = BeginVersions();
        _clock.Write(_store);
        // Only at the end, so that an exception in Begin takes precedence.
        if (VersionBegun >= context.Version)
            ((IExplainedMachine)this).ThrowIfMigrationFailed(context.Version);
        return new VersionStep(HasBegun: VersionBegun >= context.Version, IsMigrating, written);
    }

    void IExplainedMachine.ThrowIfMigrationFailed(int sinceVersion)
    {
        if (_migrationFailure is not var (version, exception) || version < sinceVersion)
            return;
        _migrationFailure = null;
        ExceptionDispatchInfo.Throw(exception);
    }

    void IStateMachine.Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => ((IStateMachine)this).Query(default, query, result);

    void IStateMachine.Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        (_clock, _isOrdered, _owners) = (Clock.Read(_store), false, context.EpochOwners ?? EpochOwners.None);
        var request = Envelope.Read(query);
        Caller = context.SeparatesAuthorities || request.Kind == RequestKind.Changes ? context.Grant : null;
        // A chain that begins at a later version never answers by earlier rules. The client orders the query, which begins the version.
        var isTooEarly = request.Kind == RequestKind.Query && RulesVersion < context.FirstVersion;
        if (OwnersQuery.Is(query))
            result.Write(OwnersQuery.Answer(_owners));
        else if (IsMigrating || isTooEarly)
            result.Write([(byte)AnswerKind.Migrating]);
        else if (request.Kind == RequestKind.Changes)
            WriteChanges(PageRequest.Read(request.Body), result);
        else
            result.Write(request.Kind == RequestKind.Query ? RunQuery(request.Body) : [(byte)AnswerKind.NotUnderstood]);
    }

    bool ITimedMachine.TryRead(in CommandContext next, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        PrepareReadFor(next.Grant);
        (_hasReadNow, _isOrdered) = (false, false);
        if (OwnersQuery.Is(query))
        {
            result.Write(OwnersQuery.Answer(_owners));
            return true;
        }

        var needsBlock = _clock.NextTimer <= next.Time?.ToUnixTimeMilliseconds()
            || VersionBegun < next.Version
            || _clock.Format < next.TypedFormat;
        if (needsBlock || Envelope.Read(query) is not { Kind: RequestKind.Query } request)
            return false;
        var answer = RunQuery(request.Body);
        result.Write(answer);
        return !_hasReadNow && answer.Length <= MaxReadBytes;
    }

    bool IChangeFeed.FiltersFor(ClientGrant grant)
    {
        PrepareReadFor(grant);
        State.Begin(isCommand: false);
        try
        {
            return IsMigrating || ChangeFilterFor(grant) is not null;
        }
        finally
        {
            State.End();
        }
    }

    Height? IChangeFeed.WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page)
    {
        PrepareReadFor(grant);
        if (IsMigrating || !topic.SequenceEqual(PageRequest.Topic) || Journal.RequestForNextBlock(_store, _clock, after) is not { } request)
            return null;
        WriteChanges(request, page);
        return new Height(request.UpTo);
    }

    uint IStoredMachine.TakeWritesChecksum() => Interlocked.Exchange(ref _writesChecksum, 0);

    void IStoredMachine.OnRestored(Height height) => _lastVersion = 0;

    /// <summary>Whether a due timer or the start of a version may be waiting for a command to trigger it. Thread-safe.</summary>
    internal bool NeedsTick(DateTimeOffset now, int version) =>
        !HasBegun(version) || NextTimerDue <= now.ToUnixTimeMilliseconds();

    /// <summary>Whether a command has run since the version came into force. Thread-safe.</summary>
    internal bool HasBegun(int version) => _lastVersion >= version;

    /// <summary>An index reads rows as it did when it was built. Otherwise it might not find its own entries.</summary>
    internal JsonRules JsonRulesOfIndex(int since) => new(RulesVersion, _clock.IsFormat3 && since > _clock.VersionBeforeFormat3);

    /// <summary>
    /// Whether the exception depends on the machine. It may not occur on other replicas, so this replica stops before its state diverges.
    /// </summary>
    /// <remarks>
    /// Queries are exempt, because any reader can order one. They write no rows, and from format 4 their responses are not kept.
    /// </remarks>
    internal static bool IsOfMachine(Exception? exception) => exception is not null
        && (exception is OutOfMemoryException or InsufficientExecutionStackException or TypeLoadException or MissingMemberException
            or (IOException and not EndOfStreamException) or BadImageFormatException or ThreadInterruptedException
            || IsOfMachine(exception.InnerException));

    /// <summary>Null if a request cannot be encoded again: it may have invalid text, and its record's getters may throw.</summary>
    private static byte[]? TryEncode(Func<byte[]> encode)
    {
        try
        {
            return encode();
        }
        catch (Exception exception) when (!IsOfMachine(exception))
        {
            return null;
        }
    }

    private void PrepareReadFor(ClientGrant? grant) =>
        (_clock, Caller, _owners) = (Clock.Read(_store), grant, grant?.EpochOwners ?? EpochOwners.None);

    private void WriteChanges(PageRequest request, IBufferWriter<byte> page)
    {
        State.Begin(isCommand: false);
        try
        {
            Journal.WritePage(_store, _clock, request, Caller is { } grant ? ChangeFilterFor(grant) : null, page);
        }
        finally
        {
            State.End();
        }
    }

    private void AdvanceClock(in CommandContext context)
    {
        (_clock, _context, _ids, _isOrdered, Caller) = (Clock.Read(_store), context, 0, true, null);
        _owners = context.EpochOwners ?? EpochOwners.None;
        var time = Math.Max(_clock.Time, _context.Time?.ToUnixTimeMilliseconds() ?? 0);
        Journal.LetTimePass(ref _clock, time - _clock.Time);
        _clock.Time = time;
        if (_context.TypedFormat <= _clock.Format)
            return;
        // Nothing is rewritten, because each format reads all entries of the earlier ones.
        if (!IsFormat2)
            _clock.Format1ResponsesUntil = LegacyResponses.AllExpiredAt(_clock);
        if (!_clock.IsFormat3)
            _clock.VersionBeforeFormat3 = _clock.Version;
        else if (!IsFormat4)
            _clock.Format3ResponsesUntil = NamedResponses.AllExpiredAt(_clock);
        _clock.Format = _context.TypedFormat;
    }

    /// <summary>Does the block's share of the work for new versions, and returns the size of its writes.</summary>
    private long BeginVersions()
    {
        if (VersionBegun >= _context.Version)
            return 0;
        _store.Ledger?.ChargeNobody();
        var (walk, written) = (new RowWalk(_store, State), 0L);
        // A new state has only the rows of Begin. With steps, its first commands could run by the rules of an earlier version.
        var hasSteps = _context.BeginsVersionsInSteps && !(IsFormat4 && _clock.Version == 0);
        var mayContinue = walk.TryStartStep(_context.Height, hasSteps ? StepBytes : null);
        while (mayContinue && VersionBegun < _context.Version)
        {
            State.Begin(isCommand: true);
            try
            {
                _clock.Phase = ContinueVersionStart(walk);
                mayContinue = _clock.Phase == VersionPhase.InForce;
                if (!mayContinue)
                    Commit();
                written += State.ChangedBytes;
            }
            finally
            {
                State.End();
            }
        }

        return written;
    }

    /// <summary>Builds the next version's indexes, runs its migrations, and begins it. Returns how far the step got.</summary>
    private VersionPhase ContinueVersionStart(RowWalk walk)
    {
        if (!IsMigrating)
        {
            if (!walk.TryFinish(IndexesOfNextVersion().Passes()))
                return VersionPhase.Indexing;
            (_clock.Version, _clock.Phase) = (_clock.Version + 1, VersionPhase.InForce);
        }

        if (!walk.TryFinish([.. MigrationsTo(_clock.Version).Select(KeepingFailedRows)]))
            return VersionPhase.Migrating;
        // No client's row can make the first version fail.
        if (_clock.Version == 1)
            Begin(1);
        else if (AttemptStep(UnmigratedRows.Begin, key: [], () => Begin(_clock.Version)) is { } failure)
            Failed?.Invoke(FormattableString.Invariant($"Begin({_clock.Version})"), failure);
        if (IsFormat2 && (_clock.Version > 1 || State.HasChanges))
        {
            var json = Encoding.ASCII.GetBytes(FormattableString.Invariant($"{{\"version\":{_clock.Version}}}"));
            var call = Envelope.Call(Change.VersionStart, json);
            CommitChange(ChangeCause.VersionStart, call, "null"u8);
            _views.ReportOwn(ChangeCause.VersionStart, _context, call, Envelope.Answer(AnswerKind.Answer, "null"));
        }
        else
        {
            Commit();
        }

        return VersionPhase.InForce;
    }

    private TableMigration KeepingFailedRows(TableMigration migration) => new(migration.Table, (key, row) =>
    {
        if (AttemptStep(UnmigratedRows.Migration, key, () => migration.Visit(key, row)) is { } failure)
            Failed?.Invoke($"the migration of a row of {migration.Table.Name}", failure);
    });

    /// <summary>Rolls back and lists a step that throws. Clients choose the rows that it meets, so it must not stop the replicas.</summary>
    private Exception? AttemptStep(string step, byte[] key, Action run)
    {
        var before = _clock;
        try
        {
            State.Attempt(run);
            return null;
        }
        catch (Exception exception) when (!IsOfMachine(exception))
        {
            _store.Entries.ThrowIfFailed();
            (_clock, _migrationFailure) = (before, (before.Version, exception));
            new UnmigratedRows(State, _clock.Version).Add(key, step);
            return exception;
        }
    }

    private NewIndexes IndexesOfNextVersion() => new(Declarations, _clock.Version + 1, _store, State, listsFailures: IsFormat4);

    private void RunTimers()
    {
        if (_clock.NextTimer > _clock.Time || IsMigrating)
            return;
        var (key, due) = OwnKeys.FirstFrom(_store, OwnKeys.Of(OwnEntry.Timer, _clock.NextTimer));
        for (; due <= _clock.Time; (key, due) = OwnKeys.FirstFrom(_store, key!))
        {
            _store.Entries.TryGet(key, out var stored);
            var call = stored.ToArray();
            // A timer is never refused. Otherwise a member could fill its quota to cancel a timer on which others rely.
            _store.Ledger?.ChargeCreatorOf(key);
            _store.DeleteCharged(key);
            var result = Run(call, TryRead(call, isQuery: false), ChangeCause.Timer);
            _views.ReportOwn(ChangeCause.Timer, _context, call, result);
            _labels.ReportTimer(call, result);
        }

        _clock.NextTimer = due;
    }

    private byte[] RunOnceInFormat1(in Envelope command)
    {
        var key = LegacyResponses.Format1KeyOf(command, Caller);
        var fingerprint = Fingerprint.InFormat1(command.Body);
        if (_responses.Legacy.Find(key, fingerprint) is { } known)
            return Repeat(known);
        if (StoredResponses.CheckDeadline(command, _clock) is { } untimely)
            return untimely;
        var answer = Run(command.Body, TryRead(command.Body, isQuery: false), ChangeCause.Client);
        _responses.Legacy.AddFormat1(command, key, fingerprint, answer, ref _clock);
        return answer;
    }

    private byte[] RunOnce(in Envelope command)
    {
        var read = TryRead(command.Body, isQuery: false);
        var requester = Requester.Of(_context);
        var isNamed = command.Kind == RequestKind.NamedCommand;
        // Retries of one call have the same bytes. Only a caller that names its request can send it in another form.
        var fingerprint = isNamed ? MeaningOf(command.Body.ToArray(), read?.Handler) : UnnamedResponses.FingerprintOf(command, requester);
        if ((_responses.Find(command, requester, fingerprint, _clock) ?? FindInFormat1(command, read?.Request)) is { } known)
            return Repeat(known);
        if (StoredResponses.CheckDeadline(command, _clock) is { } untimely)
            return untimely;
        if (IsMigrating)
            return [(byte)AnswerKind.Migrating];

        var limits = new ResponseLimits(MaxStoredResponseBytesIn(RulesVersion), _context.ResponseQuota);
        var writing = _clock.IsFormat3 && !isNamed ? ResponsePool.Unnamed : ResponsePool.Writing;
        if (read is not null && !_responses.Quota.HasRoom(writing, requester, limits, _clock))
            return [(byte)AnswerKind.NoRoom];

        var lastChange = _clock.LastChange;
        var answer = Run(command.Body, read, ChangeCause.Client);
        var pool = _clock.LastChange > lastChange ? writing : ResponsePool.Other;
        if ((AnswerKind)answer[0] is AnswerKind.NotUnderstood or AnswerKind.Denied
            || (pool == ResponsePool.Other && !_responses.Quota.HasRoom(pool, requester, limits, _clock)))
        {
            return [(byte)AnswerKind.NotStored, .. answer];
        }

        _responses.Add(command, new NewResponse(requester, pool, fingerprint, answer), ref _clock);
        return answer;
    }

    private byte[] Repeat(byte[] stored)
    {
        LastRun = (WasRepeated: stored is not [(byte)AnswerKind.RequestReused], Change: null);
        return stored;
    }

    private byte[] MeaningOf(byte[] call, Handler? handler) =>
        (handler is null ? null : TryEncode(() => Fingerprint.OfMeaning(call, handler.JsonIn(JsonRules).Request)))
        ?? Fingerprint.OfBytes(call);

    /// <summary>Finds a response from before the migration. The retry may have UTF-8 where the first attempt had escapes.</summary>
    private byte[]? FindInFormat1(in Envelope command, object? record)
    {
        if (_clock.Time > _clock.Format1ResponsesUntil)
            return null;
        var key = LegacyResponses.Format1KeyOf(command, Caller);
        var known = _responses.Legacy.Find(key, Fingerprint.InFormat1(command.Body));
        return known is [(byte)AnswerKind.RequestReused] && record is not null
            && TryEncode(() => Envelope.Call(record, RulesVersion)) is { } escaped
            ? _responses.Legacy.Find(key, Fingerprint.InFormat1(escaped))
            : known;
    }

    /// <summary>Runs an ordered query. Its response has the number of the last change after the kind byte.</summary>
    private byte[] Read(ReadOnlySpan<byte> call)
    {
        var answer = RunQuery(call);
        if (answer[0] != (byte)AnswerKind.Answer)
            return answer;
        if (!IsFormat2 || answer.Length <= MaxReadBytes)
            return [answer[0], .. OwnKeys.BytesOf(_clock.LastChange), .. answer.AsSpan(1)];
        var problem = FormattableString.Invariant($"its result has {answer.Length} bytes, and the limit of ReadAsync is {MaxReadBytes}");
        return Envelope.Answer(AnswerKind.Failed, problem);
    }

    private byte[] RunQuery(ReadOnlySpan<byte> call) =>
        IsMigrating ? [(byte)AnswerKind.Migrating] : Run(call, TryRead(call, isQuery: true), ChangeCause.Client);

    private byte[] Run(ReadOnlySpan<byte> call, (Handler Handler, object Request)? read, ChangeCause cause)
    {
        LastRun = default;
        if (read is not var (handler, request))
            return [(byte)AnswerKind.NotUnderstood];
        if (cause != ChangeCause.Timer && RulesVersion >= handler.TimerOnlySince)
            return Envelope.Answer(AnswerKind.Denied, "only a timer may run this command");
        var before = _clock;
        State.Begin(isCommand: !handler.IsQuery);
        try
        {
            var answer = Invoke(handler, request);
            if (answer[0] == (byte)AnswerKind.Answer && !State.FitsQuota(Allowance.Quota))
                answer = Refused(StorageLedger.RefusalCode, StorageLedger.Refusal);
            if (answer[0] == (byte)AnswerKind.Answer && State.HasChanges)
                CommitChange(cause, call, answer.AsSpan(1));
            else
                _clock = before;
            return answer;
        }
        finally
        {
            State.End();
        }
    }

    private void CommitChange(ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        var change = IsFormat2
            ? _changes.InFormat2(_context, _clock, cause, call, answer, State)
            : ChangeEncoding.InFormat1(_context.Height, _clock.Time, call, answer);
        if (_clock.Phase == VersionPhase.Indexing)
            IndexesOfNextVersion().FollowCommand();
        Commit();
        Journal.Add(_store, ref _clock, change, cause);
        LastRun = (WasRepeated: false, _clock.LastChange);
    }

    private void Commit()
    {
        _writesChecksum = State.AppendChanges(_writesChecksum);
        State.Commit();
    }

    private byte[] Invoke(Handler handler, object request)
    {
        try
        {
            if (Caller is { } grant && WhyDenied(grant, request) is { } denial)
                return Envelope.Answer(AnswerKind.Denied, denial);
            var answer = TypedJson.Write(handler.Invoke(this, request), handler.JsonIn(JsonRules).Answer, IsFormat2);
            return handler.IsQuery || answer.Length <= MaxResponseBytes
                ? [(byte)AnswerKind.Answer, .. answer]
                : throw new InvalidOperationException($"The answer has {answer.Length} bytes; a command's may have {MaxResponseBytes}.");
        }
        catch (Refusal refusal)
        {
            return Refused(refusal.Message, refusal.Detail);
        }
        catch (DuplicateKeyException duplicate)
        {
            return Refused(DuplicateKeyException.Code, duplicate.Message);
        }
        catch (CallerMistakeException mistake)
        {
            return Envelope.Answer(AnswerKind.NotUnderstood, mistake.Message);
        }
        catch (NullBoundException mistake) when (_clock.IsFormat3 || !_isOrdered)
        {
            // In the blocks of earlier formats the response is Failed, which is part of the state.
            return Envelope.Answer(AnswerKind.NotUnderstood, mistake.Message);
        }
        catch (Exception exception) when (handler.IsQuery || !IsOfMachine(exception))
        {
            _store.Entries.ThrowIfFailed();
            // The exception's message may differ between binaries, so it is not included in the response.
            Failed?.Invoke(handler.Request.Name, exception);
            LastFailure = exception;
            return [(byte)AnswerKind.Failed];
        }
    }

    // Clients of format 1 would take the detail for a part of the code.
    private byte[] Refused(string code, string? detail) =>
        Envelope.Answer(AnswerKind.Refused, IsFormat2 && detail is not null ? $"{code}\n{detail}" : code);

    private (Handler Handler, object Request)? TryRead(ReadOnlySpan<byte> call, bool isQuery)
    {
        if (call.Length > MaxCallBytes || Declarations.Find(Envelope.NameOf(call), isQuery, RulesVersion) is not { } handler)
            return null;
        try
        {
            return JsonSerializer.Deserialize(Envelope.JsonOf(call), handler.JsonIn(JsonRules).Request) is { } request
                && request.GetType() == handler.Request
                ? (handler, request)
                : null;
        }
        catch (Exception exception) when (isQuery || !IsOfMachine(exception))
        {
            // A record's constructor may throw anything.
            return null;
        }
    }

    private string? WhyNotQuery(ClientGrant grant, in Envelope query)
    {
        PrepareReadFor(grant);
        // The rules must not see half-migrated tables, and the query gets no data anyway.
        if (IsMigrating)
            return null;
        var request = query.Kind == RequestKind.Changes ? new ReadChanges()
            : query.Kind == RequestKind.Query ? TryRead(query.Body, isQuery: true)?.Request
            : null;
        State.Begin(isCommand: false);
        try
        {
            if (request is ReadChanges && grant.Scope.Length > 0 && ChangeFilterFor(grant) is null)
                return $"changes show more than the scope \"{grant.Scope}\" of {grant.Name}";
            return request is null ? null : WhyDenied(grant, request);
        }
        catch (Refusal refusal)
        {
            return refusal.Message;
        }
        finally
        {
            State.End();
        }
    }
}
