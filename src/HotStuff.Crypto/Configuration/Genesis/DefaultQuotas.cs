using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The quotas of a new chain, however it is founded.</summary>
internal static class DefaultQuotas
{
    private const long Gibibyte = 1024 * 1024 * 1024;

    // A day of 1,000 commands/s, with results of 300 bytes, stays below the warnings.
    private const long Responses = 64 * Gibibyte;

    private const long Storage = 2 * Gibibyte;

    // One member can sustain 10,000 commands/s of 200 bytes.
    private const long History = 8 * Gibibyte;

    /// <summary>Adds the missing quotas that the typed format allows. The limits must already have their authorities.</summary>
    public static ProtocolLimits WithDefaultQuotas(this ProtocolLimits limits)
    {
        if (limits.TypedFormat < 3)
            return limits;
        // These two protect members from each other. A single one would only limit itself.
        var isShared = limits.Authorities is { Keys.Length: > 1 };
        return limits with
        {
            ResponseQuota = limits.ResponseQuota ?? (MachineNames.IsBuiltIn(limits.StateMachine) ? null : Responses),
            StorageQuota = limits.StorageQuota ?? (isShared ? Storage : null),
            HistoryQuota = limits.HistoryQuota ?? (isShared && limits.Format.MayHaveHistoryQuota ? History : null),
        };
    }
}
