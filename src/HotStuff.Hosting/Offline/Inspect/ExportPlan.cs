using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Writes all pages of a view of a backup as JSON Lines. Without a request, it writes the rows of all tables.</summary>
internal sealed record ExportPlan(string GenesisFile, string BackupFile, ViewRequest? Request, string ExportFile) : OfflinePlan(GenesisFile)
{
    public override string Run(IStateMachine machine)
    {
        // Create the file first, so that a name that is taken does not cost the loading of the backup.
        using var file = new NewFile(ExportFile);
        using var backup = OfflineState.OfBackup(Genesis.Load(GenesisFile), BackupFile, machine, Replay);
        using var json = new Utf8JsonWriter(Stream.Null, new() { Encoder = Shown.Compact.Encoder, MaxDepth = Shown.MaxDepth });
        var line = new ArrayBufferWriter<byte>();
        var count = 0L;
        foreach (var item in RequestsFor(backup.State.Inspector).SelectMany(request => ItemsOf(request, backup)))
        {
            line.ResetWrittenCount();
            json.Reset(line);
            item.WriteTo(json);
            json.Flush();
            file.Stream.Write(line.WrittenSpan);
            file.Stream.WriteByte((byte)'\n');
            Progress.Count("exported", "lines", ++count);
            if (count % Paging.MaxLimit == 0)
                file.FlushIfDue();
        }

        // The only sign of the wrong state machine that a chain without a name gives.
        if (count == 0 && Request is null && backup.Epochs.Chain.Latest.Limits.StateMachine is null
            && MachineNames.IsBuiltIn(machine.StateMachineName) && backup.State.Inspector.HasMalformedCommands)
        {
            throw new StoreException($"the state machine '{machine.StateMachineName}' finds no rows, and does not understand commands "
                + "in the backup: name the chain's own with --program or --machine");
        }

        file.Complete();
        return string.Create(CultureInfo.InvariantCulture, $"{ExportFile}: {count} lines, from height {backup.State.Height.Number}");
    }

    private static IEnumerable<JsonObject> ItemsOf(ViewRequest request, OfflineState backup)
    {
        request = request with { Limit = Paging.MaxLimit };
        do
        {
            var page = request.List(backup.State.Inspector, backup.Store, maxItemBytes: int.MaxValue);
            foreach (var item in page.Items)
            {
                if (request is { View: InspectedView.Rows, Rows: { } rows })
                    item.Insert(0, "table", rows.Table);
                yield return item;
            }

            request = request with { Cursor = page.Next };
        }
        while (request.Cursor is not null);
    }

    private IEnumerable<ViewRequest> RequestsFor(Inspector state) => Request is not null
        ? [Request]
        : state.Machine.Tables().Select(table => new ViewRequest(InspectedView.Rows, Paging.MaxLimit) { Rows = new(table.Name) });
}
