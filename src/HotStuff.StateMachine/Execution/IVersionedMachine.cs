namespace HotStuff.StateMachine;

/// <summary>A state machine that has work of its own to do before a version of its rules is in force.</summary>
internal interface IVersionedMachine
{
    /// <summary>Does one block's share of the work for the context's version, as the block's first command would.</summary>
    VersionStep StepTowardsVersion(in CommandContext context);
}

/// <summary>The outcome of one block at the start of a version.</summary>
/// <param name="HasBegun">Whether the version is in force.</param>
/// <param name="IsMigrating">Whether requests must wait.</param>
/// <param name="WrittenBytes">The memory that the block's writes took.</param>
internal readonly record struct VersionStep(bool HasBegun, bool IsMigrating, long WrittenBytes);
