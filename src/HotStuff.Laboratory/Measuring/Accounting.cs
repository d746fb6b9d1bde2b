namespace HotStuff.Laboratory;

/// <summary>Compares the clients' command counts with the replicas' execution count.</summary>
/// <param name="Lost">Acknowledged, but not executed.</param>
/// <param name="Duplicated">Executions beyond submissions. Reported as 0 with other senders, since replicas count only a total.</param>
internal readonly record struct Accounting(long Lost, long Duplicated)
{
    /// <summary>Compares counts.</summary>
    /// <param name="submitted">Distinct commands sent.</param>
    /// <param name="committed">Commands acknowledged.</param>
    /// <param name="executed">Commands executed by a replica that ran throughout.</param>
    /// <param name="hasOthers">Whether other clients, or a Byzantine replica, may have sent commands, too.</param>
    public static Accounting Of(long submitted, long committed, long executed, bool hasOthers) =>
        new(Math.Max(0, committed - executed), hasOthers ? 0 : Math.Max(0, executed - submitted));
}
