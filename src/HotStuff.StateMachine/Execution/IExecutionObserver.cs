namespace HotStuff.StateMachine;

/// <summary>Watches the commands that run, for metrics and traces. Duplicates and commands about rights are not reported.</summary>
internal interface IExecutionObserver
{
    /// <summary>Precedes each of the other calls.</summary>
    void Begin(in CommandContext context, long sequence, ReadOnlySpan<byte> command)
    {
    }

    void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result);

    /// <summary>An ordered read was left out, because nobody waits for its result.</summary>
    void Skipped(in CommandContext context, ReadOnlySpan<byte> read)
    {
    }

    /// <summary>The client's grant does not allow the command, so the state machine did not run it.</summary>
    void Denied(in CommandContext context, ReadOnlySpan<byte> command, string reason)
    {
    }

    /// <summary>A client has presented its grant, or revoked a key. <paramref name="denial"/> is null if that succeeded.</summary>
    void ChangedRights(in CommandContext context, ReadOnlySpan<byte> command, string? denial)
    {
    }
}
