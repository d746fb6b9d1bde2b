namespace HotStuff.Client.Sessions;

/// <summary>Commands that wait for room in the window.</summary>
internal sealed class Submission(object owner, ReadOnlyMemory<ReadOnlyMemory<byte>> commands, long tag, long createdAt)
{
    /// <summary>Recipient of the outcomes.</summary>
    public object Owner { get; } = owner;

    public ReadOnlyMemory<ReadOnlyMemory<byte>> Commands { get; } = commands;

    public long Tag { get; } = tag;

    public long CreatedAt { get; } = createdAt;

    public int Admitted { get; set; }

    public bool IsAbandoned { get; set; }

    /// <summary>Completes when all commands are in flight; fails if abandoned.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
