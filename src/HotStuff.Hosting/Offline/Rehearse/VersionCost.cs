using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Begins a version on a replayed state, as the blocks of an idle chain would, and measures it.</summary>
internal static class VersionCost
{
    private const double MiB = 1024 * 1024;

    /// <summary>Returns one line for the operator. The context is that of the last block, and advances with each step.</summary>
    public static string Measure(IVersionedMachine machine, ref CommandContext context, TimeProvider time, OfflineState offline)
    {
        var (blocks, waiting, bytes, maxBytes, seconds, maxSeconds) = (0L, 0L, 0L, 0L, 0.0, 0.0);
        for (VersionStep step = default; !step.HasBegun; blocks++)
        {
            offline.Progress.Count("beginning the version", "blocks", blocks);
            context = context with { Height = context.Height.Next };
            var started = time.GetTimestamp();
            step = machine.StepTowardsVersion(context);
            var took = time.GetElapsedTime(started).TotalSeconds;
            (seconds, maxSeconds) = (seconds + took, Math.Max(maxSeconds, took));
            (bytes, maxBytes) = (bytes + step.WrittenBytes, Math.Max(maxBytes, step.WrittenBytes));
            waiting += step.IsMigrating ? 1 : 0;
            offline.Entries?.AfterBlock(context.Height);
        }

        return FormattableString.Invariant($"version {context.Version} begins in {blocks} {(blocks == 1 ? "block" : "blocks")} ")
            + FormattableString.Invariant($"of typed format {context.TypedFormat}: {seconds:0.00} s and {bytes / MiB:0.0} MiB of writes, ")
            + FormattableString.Invariant($"at most {maxSeconds:0.00} s and {maxBytes / MiB:0.0} MiB in one block")
            + (waiting == 0 ? "" : FormattableString.Invariant($"; requests wait for {waiting} of the blocks"));
    }
}
