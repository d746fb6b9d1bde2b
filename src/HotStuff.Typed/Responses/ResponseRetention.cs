namespace HotStuff.Typed;

/// <summary>Decides when the responses of named commands expire. Each stores its expiry, so a new version affects only new ones.</summary>
internal sealed class ResponseRetention(IServiceRules rules, MachineState state)
{
    public static readonly TimeSpan Default = TimeSpan.FromDays(1);

    // With less, a late retry of a command that has run would be told that it never did.
    private static readonly TimeSpan Min = TimeSpan.FromMilliseconds(StoredResponses.Grace);
    private static readonly TimeSpan Max = TimeSpan.FromDays(365);

    private uint _checksum;

    /// <summary>The time by which all responses that are stored now have expired.</summary>
    public long AllExpired => state.Clock.Time + StoredResponses.Day + Enumerable.Range(1, state.Version).Max(MillisecondsIn);

    public static string? ProblemOf(TypedStateMachine machine) => Enumerable.Range(1, Math.Max(1, machine.LatestVersion))
        .Select(version => machine.ResponseRetentionIn(version) is var time && (time < Min || time > Max)
            ? $"{nameof(machine.ResponseRetentionIn)}({version}) is {time:c}; allowed: a constant from 1 minute to {Max.Days} days"
            : null)
        .FirstText();

    /// <summary>Returns the expiry of a response that is being stored.</summary>
    public long Assign(in Envelope command)
    {
        var retention = MillisecondsIn(state.Version);
        if (retention != (long)Default.TotalMilliseconds)
            _checksum = Checksum.Append(_checksum, OwnKeys.BytesOf(retention));
        return command.Deadline + retention;
    }

    /// <summary>
    /// Covers the retentions since the last call. Programs that disagree have the same results and rows, so otherwise only the next
    /// checkpoint would show it. It is 0 for the default.
    /// </summary>
    public uint TakeChecksum() => Interlocked.Exchange(ref _checksum, 0);

    private long MillisecondsIn(int version) => rules.ResponseRetentionIn(version).Ticks / TimeSpan.TicksPerMillisecond;
}
