using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Shows or exports the history of a row: from an audit of the archives, or without them from the backup's feed.</summary>
internal record RowHistoryPlan(
    string GenesisFile, string? BackupFile, IReadOnlyList<string> Archives, ViewRequest Request, string? ExportFile)
    : OfflinePlan(GenesisFile)
{
    protected virtual (BlockBound? Since, BlockBound? Until) Period => default;

    public override string Run(IStateMachine machine) => (Archives, ExportFile) switch
    {
        ([], null) => Pass(new InspectionPlan(GenesisFile, BackupFile!, Request)).Run(machine),
        ([], { } file) => Pass(new ExportPlan(GenesisFile, BackupFile!, Request, file)).Run(machine),
        (_, null) => List(machine),
        (_, { } file) => Export(machine, file),
    };

    private static string NameOf(Block block) => block.Time is { } time
        ? string.Create(CultureInfo.InvariantCulture, $"block {block.Height.Number} of {time.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}")
        : string.Create(CultureInfo.InvariantCulture, $"block {block.Height.Number}");

    private OfflinePlan Pass(OfflinePlan plan) => plan with { Progress = Progress, IgnoresChecksums = IgnoresChecksums };

    /// <summary>The steps of a long migration have no number in the feed, so the cursor counts the changes that are left.</summary>
    private string List(IStateMachine machine)
    {
        var (newest, count, left) = (new Queue<JsonObject>(), 0L, new Paging(Request.Limit, Request.Cursor).Number);
        var height = Audit(machine, change =>
        {
            if (count == left)
                return;
            newest.Enqueue(change);
            if (++count > Request.Limit)
                newest.Dequeue();
        });
        var next = count > newest.Count ? Paging.CursorAt(count - newest.Count) : null;
        return new Listing(newest.Reverse(), next).ToJson(height).ToJsonString(Shown.Compact);
    }

    private string Export(IStateMachine machine, string path)
    {
        using var file = new NewFile(path);
        var count = 0L;
        var height = Audit(machine, change =>
        {
            file.Stream.Write([.. JsonSerializer.SerializeToUtf8Bytes(change, Shown.Compact), (byte)'\n']);
            count++;
        });
        file.Complete();
        return string.Create(CultureInfo.InvariantCulture, $"{path}: {count} lines, up to height {height.Number}");
    }

    private Height Audit(IStateMachine machine, Action<JsonObject> changed)
    {
        var audit = (AuditPlan)Pass(new AuditPlan(GenesisFile, Archives) { BackupFile = BackupFile });
        var (_, last, next) = audit.Execute(machine, Period.Until, Watch);
        // An empty list would say that the row has not changed in that period.
        if (Period.Since?.IsAfter((next ?? last)!) == true)
        {
            throw new StoreException(next is not null
                ? $"--since is later than --until, which is before {NameOf(next)}"
                : $"--since is later than the archive, which ends with {NameOf(last!)}");
        }

        return last?.Height ?? Height.Genesis;

        void Watch(ReplicatedState state)
        {
            if (state.Last is { } checkpoint && (Period.Since?.IsAfter(checkpoint) == false || Period.Until?.IsBefore(checkpoint) == true))
            {
                throw new StoreException(
                    $"the backup's state is of height {checkpoint.Height.Number}, which is too late: name an older backup, or the archive");
            }

            state.Inspector.WatchHistory(Request.Rows!, change =>
            {
                if (Period.Since?.IsAfter(state.Last!) != true)
                    changed(change);
            });
        }
    }
}

/// <summary>A history between two blocks, which it includes. It has its own type, so that an older program cannot ignore them.</summary>
internal sealed record PartialRowHistoryPlan(
    string GenesisFile, string? BackupFile, IReadOnlyList<string> Archives, ViewRequest Request, string? ExportFile, BlockBound? Since,
    BlockBound? Until) : RowHistoryPlan(GenesisFile, BackupFile, Archives, Request, ExportFile)
{
    protected override (BlockBound? Since, BlockBound? Until) Period => (Since, Until);
}
