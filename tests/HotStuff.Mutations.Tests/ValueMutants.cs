namespace HotStuff.Mutations.Tests;

/// <summary>Each removes a rule or a precaution of private values. They are among the <see cref="NodeMutations"/>.</summary>
internal static class ValueMutants
{
    public static readonly Mutant[] All =
    [
        Of(
            "readers get a value before its command has succeeded",
            new("Rules/ValueRules.cs", "(reader, HolderState.Named)", "(reader, HolderState.Awaiting)"),
            "none", "OnlyReadersHold", firstSeed: 1),
        Of(
            "a value outlives its last row",
            new("Rules/ValueLedger.cs", "Stage: Stage.Stored, Rows: 0", "Stage: Stage.Stored, Rows: < 0"),
            "none", "ErasuresArrive", firstSeed: 1),
        Of(
            "a sender erases a value that a row holds",
            new("Rules/ValueRules.cs", "IsErased: false, Rows: 0", "IsErased: false"),
            "none", "KeepsValues", firstSeed: 8),
        Of(
            "a revoked holder keeps its copy",
            new("Rules/ValueLedger.cs", "row.Moved(HolderState.Handing, HolderState.Erasing)", "row with { }"),
            "none", "ErasuresArrive", firstSeed: 1),
        Of(
            "a revoked holder deletes the only copy",
            new("PrivateValueTable.cs", "=> HolderState.Handing", "=> HolderState.Erasing"),
            "none", "KeepsValues", firstSeed: 1),
        Of(
            "a value expires by a timer",
            new(
                "Rules/ValueLedger.cs",
                "Entries.Put(LedgerKeys.Row(row.Sender, row.Id), after.ToBytes());",
                "Entries.Put(LedgerKeys.Row(row.Sender, row.Id), after.ToBytes()); Timers.WakeBy(row.Sender, row.Id, after.Due);"),
            "none", "OwnCosts", firstSeed: 1),
        Of(
            "a reader pays for its queues",
            new("Rules/HeldValues.cs", "=> LedgerKeys.SenderIn(key);", "=> null;"),
            "none", "OwnCosts", firstSeed: 1),
        Of(
            "only the sender delivers",
            new(
                "Transfer/Downloader.cs",
                ".OrderBy(one => !one.IsOwnMember)",
                ".Where(one => one.Id == holding.Sender).OrderBy(one => !one.IsOwnMember)"),
            "FalseBytes", "ValuesArrive", firstSeed: 1),
        Of(
            "a value that the chain does not know is deleted",
            new("Store/SetAside.cs", "now + Milliseconds", "now"),
            "restore", "KeepsValues", firstSeed: 1),
        Of(
            "a value is set aside permanently",
            new("Store/SetAside.cs", "now + Milliseconds", "now + (100 * Milliseconds)"),
            "restore", "ErasuresArrive", firstSeed: 1),
        Of(
            "a value is set aside past its time of erasure",
            new("Store/SetAside.cs", "Math.Min(entry.EraseAt,", "Math.Min(ValueRow.Never,"),
            "restore", "ErasuresArrive", firstSeed: 1),
        Of(
            "the retry of a share is refused once its value is erased",
            new("Holding/Sharer.cs", "refusal.Is(PrivateValueProblem.ValueErased)", "refusal is null"),
            "none", "RunsOnce", firstSeed: 12),
        Of(
            "a revoked host gets values",
            new("Transfer/HostGrants.cs", "RightsCommand.DenialIn(verdict.Result.Span) is null", "verdict.Height >= height"),
            "Intruders", "OnlyReadersHold", firstSeed: 1),
        Of(
            "an ordinary client gets its member's values",
            new("Transfer/HostGrants.cs", "grant.Name == Service || request.OnlyPresence", "true"),
            "Intruders", "OnlyReadersHold", firstSeed: 1),
        Of(
            "a request needs no proof",
            new("Transfer/HostGrants.cs", "status.LatestTypedFormat < 6", "true"),
            "Intruders", "OnlyReadersHold", firstSeed: 3),
        Of(
            "a broken transfer starts again",
            new("Transfer/Partials.cs", "partial.Length == 0 ||", "true ||"),
            "BrokenLink", "ValuesArrive", firstSeed: 1),
        Of(
            "a reader stays with a slow holder",
            new("Transfer/Transfer.cs", "Elapsed >= Trial && isTooSlow(Rate)", "Elapsed < TimeSpan.Zero && isTooSlow(Rate)"),
            "SlowHolder", "ValuesArrive", firstSeed: 122),
        Of(
            "a member may ask as often as it likes",
            new("Transfer/ValueServer.cs", "_askers.GetOrAdd(request.Reader, _ => new Asker())", "new Asker()"),
            "Flood", "OwnCosts", firstSeed: 6),
        Of(
            "an erasure is logged before it frees space",
            new(
                "Store/Shelf.cs",
                "Remove([.. erased, .. revoked]);",
                "_erased.Append(files, erased); Remove([.. erased, .. revoked]);"),
            "FullDisk", "ErasuresArrive", firstSeed: 2),
        Of(
            "erasing from a pack needs space",
            new("Store/Shelf.cs", "FileErrors.IsDiskFull(failure)", "failure is null"),
            "FullDisk", "ErasuresArrive", firstSeed: 77),
        Of(
            "a missing value is not reported",
            new("Holding/Holding.cs", "Missing.Add(result);", "_ = result;"),
            "FalseBytes", "ValuesArrive", firstSeed: 1),
        Of(
            "a transfer outlasts the erasure that another host has confirmed",
            new("Holding/ShelfCheck.cs", "holding.Claims.All.Chunk", "holding.Claims.All.Take(0).Chunk"),
            "several", "ErasuresArrive", firstSeed: 1274),
    ];

    private static Mutant Of(string name, Change change, string faults, string finds, int firstSeed) =>
        new($"values: {name}", [change with { File = $"src/HotStuff.PrivateValues/{change.File}" }], [$"values: {faults}"], [finds])
        {
            FirstSeed = firstSeed,
        };
}
