namespace HotStuff.Client.Sessions;

/// <summary>The time after which the replicas refuse to run a command.</summary>
/// <remarks>
/// Under lasting overload, each command reaches the front of the queue just before its deadline. If it were sent then, the links would
/// carry nothing but commands that arrive too late.
/// </remarks>
internal sealed class CommandDeadline(TimeProvider time, TimeSpan patience)
{
    private static readonly AsyncLocal<CommandDeadline?> Ambient = new();

    private readonly long _start = time.GetTimestamp();
    private byte[] _command = [];

    /// <summary>Compares the command, because tasks that a call has started inherit its deadline.</summary>
    public static CommandDeadline? Of(ReadOnlySpan<byte> command) =>
        Ambient.Value is { } deadline && command.SequenceEqual(deadline._command) ? deadline : null;

    /// <summary>Applies to the caller's next submission. It is ambient, so that it passes an application's wrapper of the client.</summary>
    public void ApplyTo(byte[] command) => (_command, Ambient.Value) = (command, this);

    /// <summary>Never true in the first half of the time, because the latency may be that of an outage that has ended.</summary>
    public bool IsTooCloseFor(TimeSpan latency) =>
        time.GetElapsedTime(_start) is var used && used > patience / 2 && used + (2 * latency) > patience;
}
