using System.Buffers;
using System.Buffers.Binary;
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

    void IStateMachine.Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        (_clock, _context, _ids, Caller) = (Clock.Read(_store), context, 0, null);
        _clock.Time = Math.Max(_clock.Time, context.Time?.ToUnixTimeMilliseconds() ?? 0);
        BeginVersions();
        RunTimers();
        _requests.ForgetOld(ref _clock);

        Caller = context.Grant;
        var request = Envelope.Read(command);
        result.Write(request.Kind switch
        {
            RequestKind.Command or RequestKind.NamedCommand => RunOnce(request),
            RequestKind.Query => WithNumber(Run(request.Body, isQuery: true)),
            RequestKind.Tick => [(byte)AnswerKind.Answer],
            _ => [(byte)AnswerKind.NotUnderstood],
        });
        _clock.Write(_store);
        Volatile.Write(ref _nextTimer, _clock.NextTimer);
        _lastVersion = _clock.Version;
    }

    void IStateMachine.Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        (_clock, Caller) = (Clock.Read(_store), null);
        var request = Envelope.Read(query);
        if (request.Kind == RequestKind.Changes)
            Journal.WritePage(_store, _clock, PageRequest.Read(request.Body), result);
        else
            result.Write(request.Kind == RequestKind.Query ? Run(request.Body, isQuery: true) : [(byte)AnswerKind.NotUnderstood]);
    }

    void IStoredMachine.OnRestored(Height height) => _lastVersion = 0;

    /// <summary>Whether a due timer or the start of a version may be waiting for a command to trigger it. Thread-safe.</summary>
    internal bool NeedsTick(DateTimeOffset now, int version) =>
        _lastVersion < version || Volatile.Read(ref _nextTimer) <= now.ToUnixTimeMilliseconds();

    /// <summary>
    /// Whether the exception depends on the machine. It may not occur on other replicas, so this replica stops before its state diverges.
    /// </summary>
    private static bool IsOfMachine(Exception? exception) => exception is not null
        && (exception is OutOfMemoryException or InsufficientExecutionStackException or TypeLoadException or MissingMemberException
            or (IOException and not EndOfStreamException) or BadImageFormatException or ThreadInterruptedException
            || IsOfMachine(exception.InnerException));

    private void BeginVersions()
    {
        while (_clock.Version < _context.Version)
        {
            State.Begin(isCommand: true);
            try
            {
                Begin(++_clock.Version);
                State.Commit();
            }
            finally
            {
                State.End();
            }
        }
    }

    private void RunTimers()
    {
        if (_clock.NextTimer > _clock.Time)
            return;
        var (key, due) = OwnKeys.FirstFrom(_store, OwnKeys.Of(OwnEntry.Timer, _clock.NextTimer));
        for (; due <= _clock.Time; (key, due) = OwnKeys.FirstFrom(_store, key!))
        {
            _store.Entries.TryGet(key, out var stored);
            var call = stored.ToArray();
            _store.Delete(key);
            Run(call, isQuery: false);
        }

        _clock.NextTimer = due;
    }

    private byte[] RunOnce(in Envelope command)
    {
        if (_requests.Find(command, Caller, _clock.Time) is { } known)
            return known;
        var answer = Run(command.Body, isQuery: false);
        _requests.Add(command, answer, ref _clock);
        return answer;
    }

    /// <summary>Inserts the number of the last change into an ordered query's response, after the kind byte.</summary>
    private byte[] WithNumber(byte[] answer)
    {
        Span<byte> number = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(number, _clock.LastChange);
        return answer[0] == (byte)AnswerKind.Answer ? [answer[0], .. number, .. answer.AsSpan(1)] : answer;
    }

    private byte[] Run(ReadOnlySpan<byte> call, bool isQuery)
    {
        if (TryRead(call, isQuery) is not var (handler, request))
            return [(byte)AnswerKind.NotUnderstood];
        var before = _clock;
        byte[] answer;
        State.Begin(isCommand: !isQuery);
        try
        {
            answer = Invoke(handler, request);
            if (answer[0] != (byte)AnswerKind.Answer || !State.HasChanges)
            {
                _clock = before;
                return answer;
            }

            State.Commit();
        }
        finally
        {
            State.End();
        }

        Journal.Add(_store, ref _clock, _context.Height, call, answer.AsSpan(1));
        return answer;
    }

    private byte[] Invoke(Handler handler, object request)
    {
        try
        {
            if (Caller is { } grant && WhyDenied(grant, request) is { } denial)
                return [(byte)AnswerKind.Denied, .. Encoding.UTF8.GetBytes(denial)];
            var answer = TypedJson.Write(handler.Invoke(this, request), handler.JsonIn(RulesVersion).Answer);
            return handler.IsQuery || answer.Length <= MaxResponseBytes
                ? [(byte)AnswerKind.Answer, .. answer]
                : throw new InvalidOperationException($"The answer has {answer.Length} bytes; a command's may have {MaxResponseBytes}.");
        }
        catch (Refusal refusal)
        {
            return [(byte)AnswerKind.Refused, .. Encoding.UTF8.GetBytes(refusal.Message)];
        }
        catch (Exception exception) when (!IsOfMachine(exception))
        {
            _store.Entries.ThrowIfFailed();
            // The exception's message may differ between binaries, so it is not included in the response.
            Failed?.Invoke(handler.Request.Name, exception);
            LastFailure = exception;
            return [(byte)AnswerKind.Failed];
        }
    }

    private (Handler, object)? TryRead(ReadOnlySpan<byte> call, bool isQuery)
    {
        if (call.Length > MaxCallBytes || Declarations.Find(Envelope.NameOf(call), isQuery, RulesVersion) is not { } handler)
            return null;
        try
        {
            return JsonSerializer.Deserialize(Envelope.JsonOf(call), handler.JsonIn(RulesVersion).Request) is { } request
                && request.GetType() == handler.Request
                ? (handler, request)
                : null;
        }
        catch (Exception exception) when (!IsOfMachine(exception))
        {
            // A record's constructor may throw anything.
            return null;
        }
    }

    private string? WhyNotQuery(ClientGrant grant, in Envelope query)
    {
        if (query.Kind == RequestKind.Changes && grant.Scope.Length > 0)
            return $"changes show more than the scope \"{grant.Scope}\" of {grant.Name}";
        (_clock, Caller) = (Clock.Read(_store), grant);
        var request = query.Kind == RequestKind.Changes ? new ReadChanges()
            : query.Kind == RequestKind.Query ? TryRead(query.Body, isQuery: true)?.Item2
            : null;
        State.Begin(isCommand: false);
        try
        {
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
