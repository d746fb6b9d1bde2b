using System.Globalization;
using System.Text.Json;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Benchmarks;

/// <summary>A point at which a replica writes to its disk.</summary>
internal enum PersistencePoint
{
    BeforePersist,
    AfterPersist,
    BeforeCommit,
    AfterCommit,
    BeforePut,

    // The points of a state with a database, in the order of StatePoint.
    BeforeBatch,
    AfterBatch,
    AfterLink,
}

/// <summary>A crash point: the n-th time (counted from 1) that a replica reaches a persistence point after it starts.</summary>
internal sealed record CrashPoint(PersistencePoint Point, int Number)
{
    public static IReadOnlyList<string> Names { get; } = [.. Enum.GetValues<PersistencePoint>().Select(NameOf)];

    /// <summary>Parses the format of <see cref="ToString"/>; null if invalid.</summary>
    public static CrashPoint? TryParse(string text)
    {
        var parts = text.Split(':');
        var point = Names.ToList().IndexOf(parts[0]);
        return parts.Length == 2 && point >= 0
            && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? new CrashPoint((PersistencePoint)point, number)
            : null;
    }

    /// <summary>Returns an action that each persistence point calls. <paramref name="die"/> must not return.</summary>
    public Action<PersistencePoint> Watch(Action die)
    {
        var left = Number;
        return point =>
        {
            if (point == Point && Interlocked.Decrement(ref left) == 0)
                die();
        };
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{NameOf(Point)}:{Number}");

    private static string NameOf(PersistencePoint point) => JsonNamingPolicy.KebabCaseLower.ConvertName(point.ToString());
}

/// <summary>
/// A store that kills its process at a chosen write. An external kill rarely lands between a write and the following message.
/// <paramref name="die"/> must not return.
/// </summary>
internal sealed class CrashingStore(IReplicaStore store, CrashPoint crash, Action die) : IReplicaStore
{
    private readonly Action<PersistencePoint> _pass = crash.Watch(die);

    public Height CommittedHeight => store.CommittedHeight;

    public Height OldestHeight => store.OldestHeight;

    public ISnapshotStore Snapshots => store.Snapshots;

    public bool WasStoppedCleanly => store.WasStoppedCleanly;

    public bool IsBlank { get => store.IsBlank; set => store.IsBlank = value; }

    public IReadOnlyList<Evidence> Evidence => store.Evidence;

    public IReadOnlyList<Handover> Handovers => store.Handovers;

    public void Keep(Handover handover) => store.Keep(handover);

    public void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks)
    {
        _pass(PersistencePoint.BeforePersist);
        store.Persist(record, blocks);
        _pass(PersistencePoint.AfterPersist);
    }

    public QuorumCertificate? LastCertificate => store.LastCertificate;

    public void Commit(IReadOnlyList<Block> blocks) => Commit(blocks, certificate: null);

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        _pass(PersistencePoint.BeforeCommit);
        store.Commit(blocks, certificate);
        _pass(PersistencePoint.AfterCommit);
    }

    public void Put(IReadOnlyList<Block> blocks)
    {
        _pass(PersistencePoint.BeforePut);
        store.Put(blocks);
    }

    public void Flush() => store.Flush();

    public SafetyRecord? LoadRecord() => store.LoadRecord();

    public void TrustRecord(bool isLatest) => store.TrustRecord(isLatest);

    public Block? Find(BlockId id) => store.Find(id);

    public Block? FindCommitted(Height height) => store.FindCommitted(height);

    public IReadOnlyList<Block> Uncommitted() => store.Uncommitted();

    public void Prune(Height below) => store.Prune(below);

    public void Restart(Block root) => store.Restart(root);

    public bool Keep(Evidence evidence) => store.Keep(evidence);

    public void Dispose() => store.Dispose();
}
