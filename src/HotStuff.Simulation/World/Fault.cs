using System.Globalization;

namespace HotStuff.Simulation;

/// <summary>An injected fault. Faults are independent, so any can be omitted. Unless permanent, they end by GST.</summary>
/// <param name="From">Start, in virtual time.</param>
/// <param name="Until">End.</param>
/// <param name="Chance">Random seed.</param>
internal abstract record Fault(TimeSpan From, TimeSpan Until, ulong Chance)
{
    /// <summary>Messages are lost, <paramref name="PerMille"/> of 1000.</summary>
    public sealed record Loss(TimeSpan From, TimeSpan Until, ulong Chance, int PerMille) : Fault(From, Until, Chance)
    {
        public override string ToString() => $"{Window}: {PerMille} of 1000 messages are lost";
    }

    /// <summary>Messages arrive twice, <paramref name="PerMille"/> of 1000.</summary>
    public sealed record Duplication(TimeSpan From, TimeSpan Until, ulong Chance, int PerMille) : Fault(From, Until, Chance)
    {
        public override string ToString() => $"{Window}: {PerMille} of 1000 messages arrive twice";
    }

    /// <summary>Random delays reorder messages.</summary>
    /// <param name="From">Start.</param>
    /// <param name="Until">End.</param>
    /// <param name="Chance">Random seed.</param>
    /// <param name="Most">Maximum extra delay.</param>
    /// <param name="HeavyTail">
    /// False for uniform delays. Otherwise half are within 1/64 of the maximum, and each doubling is half as likely.
    /// </param>
    public sealed record Reordering(TimeSpan From, TimeSpan Until, ulong Chance, TimeSpan Most, bool HeavyTail) : Fault(From, Until, Chance)
    {
        public override string ToString() => $"{Window}: messages take up to {Ms(Most)} ms longer{(HeavyTail ? ", a few of them" : "")}";
    }

    /// <summary>A network partition.</summary>
    /// <param name="From">Start.</param>
    /// <param name="Until">End.</param>
    /// <param name="Chance">Random seed.</param>
    /// <param name="Replicas">Cluster size.</param>
    /// <param name="Side">Bit mask of isolated replicas, by index modulo 64.</param>
    /// <param name="OneWay">Whether isolated replicas still receive.</param>
    /// <param name="Proves">Whether links break and later reconnect, rather than silently losing messages.</param>
    public sealed record Partition(TimeSpan From, TimeSpan Until, ulong Chance, int Replicas, ulong Side, bool OneWay, bool Proves)
        : Fault(From, Until, Chance)
    {
        /// <summary>Whether the message is dropped.</summary>
        public bool Cuts(int from, int to) => IsOnSide(from) != IsOnSide(to) && (!OneWay || IsOnSide(from));

        /// <summary>Whether the replica is isolated.</summary>
        public bool IsOnSide(int replica) => ((Side >> (replica & 63)) & 1) != 0;

        public override string ToString() =>
            $"{Window}: {string.Join(' ', Enumerable.Range(0, Math.Min(Replicas, 64)).Where(IsOnSide).Select(i => $"r{i}"))} "
            + $"{(OneWay ? "not heard by" : "cut off from")} the others{(Proves ? "" : ", unnoticed")}";
    }

    /// <summary>Messages of one kind are lost on some links.</summary>
    /// <param name="From">Start.</param>
    /// <param name="Until">End.</param>
    /// <param name="Chance">Random seed.</param>
    /// <param name="Message">The dropped kind.</param>
    /// <param name="Sender">Null matches all senders.</param>
    /// <param name="Receiver">Null matches all receivers.</param>
    public sealed record Filter(TimeSpan From, TimeSpan Until, ulong Chance, MessageKind Message, int? Sender, int? Receiver)
        : Fault(From, Until, Chance)
    {
        /// <summary>Whether the message is dropped.</summary>
        public bool Cuts(int from, int to, MessageKind kind) => kind == Message && (Sender ?? from) == from && (Receiver ?? to) == to;

        public override string ToString() =>
            $"{Window}: {Message} from {(Sender is { } from ? $"r{from}" : "all")} to {(Receiver is { } to ? $"r{to}" : "all")} is lost";
    }

    /// <summary>A replica crashes and restarts.</summary>
    /// <param name="From">Earliest crash time.</param>
    /// <param name="Until">Restart time, postponed by as much as the crash, but not past GST.</param>
    /// <param name="Chance">Random seed.</param>
    /// <param name="Replica">Replica index.</param>
    /// <param name="Effects">
    /// Effects before the crash. With <paramref name="LosesWrites"/>, they count only while writes are not yet fsynced.
    /// </param>
    /// <param name="LosesWrites">Whether a power failure loses unsynced writes.</param>
    /// <param name="Stays">Whether the crash is permanent; it then always happens by GST.</param>
    public sealed record Crash(TimeSpan From, TimeSpan Until, ulong Chance, int Replica, int Effects, bool LosesWrites, bool Stays)
        : Fault(From, Until, Chance)
    {
        public override string ToString() =>
            $"{(Stays ? $"{Ms(From)} ms" : Window)}: r{Replica} crashes{(Effects > 0 ? $" after {Effects} effects" : "")}"
            + $"{(LosesWrites ? ", with the power" : "")}{(Stays ? ", for good" : "")}";
    }

    /// <summary>
    /// A replica crashes at <see cref="Fault.Until"/> and restarts with a disk that is empty, rolled back to <see cref="Fault.From"/>, or
    /// missing its last fsynced records. <see cref="Forgetting"/> states the guarantees.
    /// </summary>
    public sealed record Restore(TimeSpan From, TimeSpan Until, ulong Chance, int Replica, bool Empty) : Fault(From, Until, Chance)
    {
        /// <summary>Number of records lost; 0 for all since <see cref="Fault.From"/>.</summary>
        public int Records { get; init; }

        /// <summary>Bit mask of replicas with delayed recovery responses, by index modulo 64.</summary>
        public ulong Slow { get; init; }

        /// <summary>Extra delay of these responses.</summary>
        public TimeSpan Late { get; init; }

        /// <summary>Whether the message is delayed.</summary>
        public bool Delays(int from, int to, MessageKind kind) =>
            kind == MessageKind.Recollection && to == Replica && ((Slow >> (from & 63)) & 1) != 0;

        public override string ToString() =>
            (Empty ? $"{Ms(Until)} ms: r{Replica} loses its disk"
                : Records > 0 ? $"{Ms(Until)} ms: r{Replica}'s disk loses its last {Records} records, not those before {Ms(From)} ms"
                : $"{Ms(Until)} ms: r{Replica} gets the disk that it had at {Ms(From)} ms")
            + (Slow == 0 ? "" : $", some answers take {Ms(Late)} ms longer");
    }

    /// <summary>All replicas crash together and restart independently within <paramref name="Return"/>.</summary>
    public sealed record Blackout(TimeSpan From, TimeSpan Until, ulong Chance, TimeSpan Return, bool LosesWrites)
        : Fault(From, Until, Chance)
    {
        public override string ToString() =>
            $"{Ms(From)} ms: all crash{(LosesWrites ? ", with the power" : "")}, and return within {Ms(Return)} ms";
    }

    /// <summary>An epoch change amid other faults. It waits for the previous change.</summary>
    /// <param name="From">Earliest start.</param>
    /// <param name="Until">Equals the start.</param>
    /// <param name="Chance">Random seed.</param>
    /// <param name="Leaves">The leaving replica, if any.</param>
    /// <param name="Joins">The replica joining with an empty disk, if any.</param>
    /// <param name="Protocol">The new variant; null if unchanged.</param>
    public sealed record Reconfigure(TimeSpan From, TimeSpan Until, ulong Chance, int? Leaves, int? Joins, string? Protocol)
        : Fault(From, Until, Chance)
    {
        /// <summary>The new limit; null if unchanged.</summary>
        internal int? BlockCommands { get; init; }

        public override string ToString() =>
            $"{Ms(From)} ms: the next epoch begins{(Leaves is { } leaves ? $", without r{leaves}" : "")}"
            + $"{(Joins is { } joins ? $", with r{joins}" : "")}"
            + (Protocol is null ? "" : $", {Protocol}")
            + (BlockCommands is { } max ? $", {max} commands a block" : "");
    }

    /// <summary>A replica's clock permanently counts <paramref name="PerSecond"/> milliseconds per second.</summary>
    public sealed record Clock(ulong Chance, int Replica, int PerSecond) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"always: r{Replica}'s clock counts {PerSecond} ms in a second";
    }

    /// <summary>A replica's clock steps forward or back.</summary>
    internal sealed record ClockSet(TimeSpan From, ulong Chance, int Replica, TimeSpan By) : Fault(From, From, Chance)
    {
        /// <summary>Whether the skew is within tolerance; otherwise the replica counts as faulty.</summary>
        internal bool IsTolerated => By <= TimeSpan.Zero && By >= SimulatedReplica.MaxAhead - WorldPlan.Options.ClockTolerance;

        public override string ToString() => $"{Ms(From)} ms: r{Replica}'s clock is set by {Ms(By)} ms";
    }

    /// <summary>A replica's fsyncs take up to <paramref name="MaxDelay"/>, and verified messages wait in its mailbox.</summary>
    internal sealed record Stall(TimeSpan From, TimeSpan Until, ulong Chance, int Replica, TimeSpan MaxDelay) : Fault(From, Until, Chance)
    {
        public override string ToString() => $"{Window}: r{Replica}'s flushes take up to {Ms(MaxDelay)} ms";
    }

    /// <summary>Each client submits further commands after GST, so that permanent faults are tested under sustained load.</summary>
    internal sealed record Load(ulong Chance, int Commands) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"after GST: each client gives {Commands} more commands";
    }

    /// <summary>Each client has up to <paramref name="Batches"/> in flight. The batches of its first round after GST are padded.</summary>
    internal sealed record Pipelining(ulong Chance, int Batches, int Padding) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"always: each client has up to {Batches} batches in flight, of up to {Padding} more bytes";
    }

    /// <summary>A Byzantine client attacks from this time until the honest clients have all their responses.</summary>
    internal sealed record HostileClient(TimeSpan From, ulong Chance, IReadOnlyList<ClientTactic> Tactics) : Fault(From, From, Chance)
    {
        public override string ToString() => $"from {Ms(From)} ms on: a client is Byzantine: {string.Join(", ", Tactics)}";
    }

    /// <summary>
    /// The replicas run with a node's settings, except that dissemination is off at replica <paramref name="WithoutLanes"/>.
    /// </summary>
    internal sealed record Settings(ulong Chance, DriverSettings Driver, int? WithoutLanes, bool BatchDigests, int BatchCommands)
        : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() =>
            $"always: spread-above = {Driver.SpreadAbove}{(WithoutLanes is { } replica ? $" (0 at r{replica})" : "")}, "
            + $"view-timeout.views = {Driver.ViewsInTimeout}, blocks of version {(BatchDigests ? 3 : 2)} with {BatchCommands} commands";
    }

    /// <summary>Permanently caps the view timeout at a few fault-free view durations.</summary>
    internal sealed record ShortViews(ulong Chance, TimeSpan MaxTimeout) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"always: views last {Ms(MaxTimeout)} ms at most";
    }

    /// <summary>Replicas prune every <paramref name="Blocks"/> blocks, so lagging replicas need a snapshot.</summary>
    internal sealed record Pruning(ulong Chance, int Blocks) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"always: a snapshot every {Blocks} blocks, and none below it are kept";
    }

    /// <summary>A replica is Byzantine throughout the run.</summary>
    public sealed record Byzantine(ulong Chance, int Replica, string Behaviour) : Fault(TimeSpan.Zero, TimeSpan.Zero, Chance)
    {
        public override string ToString() => $"always: r{Replica} is Byzantine: {Behaviour}";
    }

    internal static string Ms(TimeSpan time) => time.TotalMilliseconds.ToString("0.###", CultureInfo.InvariantCulture);

    private string Window => $"{Ms(From)} to {Ms(Until)} ms";
}

/// <summary>The kinds of faults by name.</summary>
internal static class FaultKinds
{
    internal const string Loss = "loss";
    internal const string Duplication = "duplication";
    internal const string Reordering = "reordering";
    internal const string Partition = "partition";
    internal const string Filter = "filter";
    internal const string Crash = "crash";
    internal const string Blackout = "blackout";
    internal const string Disk = "disk";
    internal const string Clock = "clock";
    internal const string Byzantine = "byzantine";
    internal const string Restore = "restore";
    internal const string Reconfigure = "reconfigure";
    internal const string Time = "time";
    internal const string Timeouts = "timeouts";
    internal const string Snapshots = "snapshots";
    internal const string Stall = "stall";
    internal const string Load = "load";
    internal const string Settings = "settings";
    internal const string Pipelining = "pipelining";
    internal const string Clients = "clients";
    internal const string Improvisers = "improvisers";

    /// <summary>
    /// All names. <c>disk</c> only makes crashes lose unsynced writes, and <c>improvisers</c> only changes what Byzantine replicas do.
    /// </summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        Loss, Duplication, Reordering, Partition, Filter, Crash, Blackout, Disk, Clock, Byzantine, Restore, Reconfigure,
        Time, Timeouts, Snapshots, Stall, Load, Settings, Pipelining, Clients, Improvisers,
    ];
}

/// <summary>Message kinds that faults can target.</summary>
internal enum MessageKind
{
    /// <summary><see cref="Consensus.Proposal"/>.</summary>
    Proposal,

    /// <summary><see cref="Consensus.Vote"/>.</summary>
    Vote,

    /// <summary><see cref="Consensus.Complaint"/>.</summary>
    Complaint,

    /// <summary><see cref="Consensus.NextView"/>.</summary>
    NextView,

    /// <summary><see cref="Effect.Forward"/>.</summary>
    Commands,

    /// <summary><see cref="Effect.FetchBlocks"/> and its response.</summary>
    Fetch,

    /// <summary><see cref="Consensus.Inquiry"/>.</summary>
    Inquiry,

    /// <summary><see cref="Consensus.Recollection"/>.</summary>
    Recollection,

    /// <summary><see cref="EndShare"/> and <see cref="EpochEnd"/>.</summary>
    End,
}
