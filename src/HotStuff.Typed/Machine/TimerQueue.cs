using System.Buffers.Binary;
namespace HotStuff.Typed;

/// <summary>The timers: commands that are stored in the order of their due times.</summary>
internal sealed class TimerQueue(MachineState state, HandlerRunner handlers, TypedViews views, RequestLabels labels)
{
    private const int MaxCallBytes = HandlerRunner.MaxResponseBytes;

    // What a timer weighs in a block besides its writes. It also bounds the time of a step whose timers write nothing.
    private const int TimerBytes = 256;

    public FailedTimers Failed { get; } = new(state, labels);

    private TimerBacklog All => new(Newest: state.Clock.Timers, Due: state.Clock.NextTimer, Number: 0);

    public static long NumberOf(byte[] key) => BinaryPrimitives.ReadInt64BigEndian(OwnKeys.RestOf(key));

    /// <summary>Returns the due time, in Unix milliseconds.</summary>
    public long Add(DateTimeOffset at, object command)
    {
        state.RequireCommand();
        var call = Encode(command);
        state.Budget.Spend(Envelope.JsonOf(call).Length);
        ref var clock = ref state.Clock;
        // The timer is due at least 1 ms from now. Otherwise a timer that reschedules itself would never let the block finish.
        var due = Math.Max(clock.Time + 1, at.ToUnixTimeMilliseconds() + (at.UtcTicks % TimeSpan.TicksPerMillisecond > 0 ? 1 : 0));
        state.Tables.Put(OwnKeys.Of(OwnEntry.Timer, due, OwnKeys.BytesOf(++clock.Timers)), call);
        clock.NextTimer = Math.Min(clock.NextTimer, due);
        return due;
    }

    public TimerId AddCancelable(DateTimeOffset at, object command)
    {
        // The due time is rounded up to a millisecond, and must still fit into a DateTimeOffset.
        var latest = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        return new(DateTimeOffset.FromUnixTimeMilliseconds(Add(at < latest ? at : latest, command)), state.Clock.Timers);
    }

    public bool Cancel(TimerId timer)
    {
        state.RequireCommand();
        state.Budget.Spend();
        var key = OwnKeys.Of(timer);
        if (!state.Tables.Contains(key))
            return Failed.Cancel(timer);
        state.Tables.Delete(key);
        return true;
    }

    /// <summary>Runs the timers that are due, or one block's share of them.</summary>
    /// <remarks>
    /// Requests wait until the timers that existed at the start of a backlog have caught up. The timers that those set run afterwards,
    /// because otherwise enough periodic timers would keep all requests waiting forever.
    /// </remarks>
    public void RunDue()
    {
        ref var clock = ref state.Clock;
        if (clock.NextTimer > clock.Time || state.IsMigrating || !state.Room.MayRunTimers)
            return;
        var hadBacklog = clock.Backlog != default;
        clock.Backlog = Step(hadBacklog ? clock.Backlog : All);
        if (hadBacklog && clock.Backlog == default)
            Step(All);
        state.Room.StartAgain();
    }

    /// <summary>Returns the rest, or the default value if there is none.</summary>
    private TimerBacklog Step(TimerBacklog timers)
    {
        state.Room.StartAgain();
        var (key, due) = OwnKeys.FirstFrom(state.Store, OwnKeys.Of(OwnEntry.Timer, timers.Due, OwnKeys.BytesOf(timers.Number)));
        for (; due <= state.Clock.Time && !state.Room.IsFull; (key, due) = OwnKeys.FirstFrom(state.Store, [.. key!, 0]))
        {
            if (NumberOf(key!) <= timers.Newest)
                Run(key!);
            state.Room.Add(TimerBytes);
        }

        state.Clock.NextTimer = OwnKeys.FirstFrom(state.Store, OwnKeys.Of(OwnEntry.Timer, state.Clock.NextTimer)).Number;
        return due <= state.Clock.Time ? timers with { Due = due, Number = NumberOf(key!) } : default;
    }

    private void Run(byte[] key)
    {
        state.Store.Entries.TryGet(key, out var stored);
        var call = stored.ToArray();
        // A timer is never refused. Otherwise a member could fill its quota to cancel a timer on which others rely.
        state.Store.Ledger?.ChargeCreatorOf(key);
        state.Store.DeleteCharged(key);
        var (firstDue, failures) = Failed.Take(key);
        using var mark = views.Running.BeginOwn(CallKind.Timer, state.Context.Height, new(Envelope.NameOf(call), Envelope.JsonOf(call)));
        var result = handlers.Run(call, handlers.TryParse(call, isQuery: false), ChangeCause.Timer);
        views.ReportOwn(ChangeCause.Timer, state.Context, call, result);
        labels.ReportTimer(call, result);
        // The run would have set the next timer of a periodic series, so only the rules may end it.
        if (result[0] != (byte)AnswerKind.Answer && !handlers.WasRefusedByRules)
            Failed.Add(NumberOf(key), firstDue, failures + 1, call);
    }

    private byte[] Encode(object command)
    {
        var replacements = Utf8TextEncoder.Replacements;
        var call = Envelope.Call(command, state.JsonRules, state.Format.Text);
        var hasInvalidText = Utf8TextEncoder.Replacements != replacements;
        if (call.Length > MaxCallBytes)
            throw new InvalidOperationException($"The timer's command has {call.Length} bytes, and may have {MaxCallBytes}.");
        state.Format.CheckWrite(command, Envelope.JsonOf(call), StoredType.Of(command.GetType(), state.JsonRules), hasInvalidText);
        if (handlers.TryParse(call, isQuery: false) is null)
            throw new InvalidOperationException($"Version {state.Version} has no method Apply({command.GetType().Name}) that reads it.");
        return call;
    }
}
