namespace HotStuff.Typed;

/// <summary>What happens to each command of a block. The order of these steps is part of the format.</summary>
internal sealed class CommandPath(
    MachineState state, VersionStarter versions, TimerQueue timers, HandlerRunner handlers, QueryPath queries)
{
    public byte[] Apply(in CommandContext context, ReadOnlySpan<byte> command)
    {
        // No replica acts on its own clock, so each command first does the work that has become due.
        state.BeginCommand(context);
        versions.Step();
        timers.RunDue();
        state.Format.Responses.ForgetOld();

        state.AdmitCaller();
        var request = Envelope.Read(command);
        var response = request.Kind switch
        {
            RequestKind.Command or RequestKind.NamedCommand => RunOnce(request),
            RequestKind.Query => queries.RunOrdered(request.Body),
            RequestKind.Tick => [(byte)AnswerKind.Answer],
            _ => [(byte)AnswerKind.NotUnderstood],
        };
        state.EndCommand();
        timers.Failed.Publish();
        return response;
    }

    /// <summary>Runs a command, and stores its response for retries.</summary>
    private byte[] RunOnce(in Envelope envelope)
    {
        var responses = state.Format.Responses;
        var request = handlers.TryParse(envelope.Body, isQuery: false);
        var command = responses.Identify(envelope, request);
        if (responses.Find(command) is { } stored)
        {
            state.LastRun = (WasRepeated: stored is not [(byte)AnswerKind.RequestReused], Change: null);
            return stored;
        }

        if (responses.CheckDeadline(envelope) is { } untimely)
            return untimely;
        if (state.IsBusy || !state.Room.AdmitsCaller)
            return [(byte)AnswerKind.Migrating];
        if (request is not null && !responses.HasRoomFor(command))
            return [(byte)AnswerKind.NoRoom];

        var response = handlers.Run(envelope.Body, request, ChangeCause.Client);
        state.Room.Add(response.Length);
        var isStored = responses.TryAdd(command, response, hasChangedState: state.LastRun.Change is not null);
        return isStored ? response : [(byte)AnswerKind.NotStored, .. response];
    }
}
