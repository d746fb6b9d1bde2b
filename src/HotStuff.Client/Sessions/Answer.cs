using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A replica's outcome of a command, normalized so that honest replicas agree.</summary>
/// <remarks>Result may be a denial's reason. Height is 0 if not executed or not reported.</remarks>
internal readonly record struct Answer(CommandStatus Status, ReadOnlyMemory<byte> Result, Height Height)
{
    /// <summary>Another command was executed under this sequence number. Never on the wire.</summary>
    public const CommandStatus OtherCommand = (CommandStatus)byte.MaxValue;

    /// <summary>Returns null if the result does not concern the sent batch. Unsigned commands have no execution.</summary>
    public static Answer? Of(CommandResult result, Execution? execution, PendingSegment sent)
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
