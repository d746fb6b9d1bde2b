using HotStuff.Offline;

namespace HotStuff.TestKit;

/// <summary>An upgrade replay test like <c>hotstuff rehearse</c>, for two state machines in the same process.</summary>
public static class Rehearsal
{
    /// <summary>
    /// Replays the stored blocks on two new state machines. Use a copy of a data directory, or the data directory of a stopped replica.
    /// </summary>
    /// <returns>A line with the number of commands, and one with the cost of each new version of a typed state machine.</returns>
    /// <exception cref="TestKitException">The state machines diverge, or a new version fails to begin; the message says where.</exception>
    public static string Check(IStateMachine old, IStateMachine next, string genesisFile, string dataDirectory) =>
        Check(old, next, genesisFile, dataDirectory, skipReads: false);

    /// <summary>The same, optionally without the ordered reads, one of which may hang. They always run before typed format 4.</summary>
    public static string Check(IStateMachine old, IStateMachine next, string genesisFile, string dataDirectory, bool skipReads)
    {
        var folder = Directory.CreateTempSubdirectory("hotstuff-rehearsal-");
        try
        {
            var (first, second) = (Path.Combine(folder.FullName, "old"), Path.Combine(folder.FullName, "new"));
            new RehearsalPlan(genesisFile, dataDirectory, first) { SkipsReads = skipReads }.Run(old);
            new RehearsalPlan(genesisFile, dataDirectory, second) { BeginsVersions = true, SkipsReads = skipReads }.Run(next);
            var (isSame, verdict) = RehearsalVerdict.Of(File.ReadLines(first), File.ReadLines(second));
            return isSame ? verdict : throw new TestKitException(verdict);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
