namespace HotStuff.StateMachine;

/// <summary>Watches the commands that run, for metrics and traces. Duplicates and commands about rights are not reported.</summary>
internal interface IExecutionObserver
{
    /// <summary>Precedes <see cref="Executed"/> and <see cref="Denied"/>.</summary>
    void Begin(long sequence);

    void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result);

    /// <summary>The client's grant does not allow the command, so the state machine did not run it.</summary>
    void Denied(in CommandContext context, ReadOnlySpan<byte> command);
}
