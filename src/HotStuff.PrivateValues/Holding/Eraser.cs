using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>Deletes a member's values of one sender, if the chain has recorded their end. Thread-safe.</summary>
internal sealed class Eraser
{
    // The last history of the chain in which the recorded erasures were repeated.
    private const string HistoryNote = "history";

    private readonly Holder _holder;
    private readonly Holding _holding;
    private readonly Batcher<Dictionary<Guid, ValueRow>> _calls;
    private readonly Turns _replaying = new();
    private readonly Turns _erasing = new();
    private long? _replayed;

    public Eraser(Holder holder, Holding holding)
    {
        (_holder, _holding) = (holder, holding);
        _calls = new(holder.Runtime, async ids =>
        {
            await Chain.SendAsync(ids, some => new ErasePrivateValues(holding.Sender, some), CancellationToken.None);
            return await DeleteAsync(ids, isRecorded: true, CancellationToken.None);
        });
    }

    /// <summary>Whether a restore may have undone erasures that this member has not repeated yet. Read it after a response.</summary>
    public bool NeedsReplay => Chain.History is not 0 and var history && history != (_replayed ??= ReadHistory(_holding.Shelf));

    private ValueChain Chain => _holder.Chain;

    public static long ReadHistory(Shelf shelf) => new CanonicalReader(shelf.ReadNote(HistoryNote)).Int64();

    /// <summary>Asks the chain to erase a value, and deletes this member's copy if it agrees. Returns the row that is left.</summary>
    public async Task<ValueRow?> EraseNowAsync(Guid id, CancellationToken cancellation) =>
        (await _calls.RunAsync(id, cancellation)).GetValueOrDefault(id);

    /// <summary>Works through the queue of erasures once.</summary>
    public async Task EraseQueuedAsync(CancellationToken cancellation)
    {
        using var turn = await _erasing.TakeAsync(cancellation);
        var failures = new FileFailures();
        Guid? after = null;
        do
        {
            var page = await Chain.ReadAsync(new ListPrivateValues(_holding.Sender, Work.Erase, after, ValueRules.MaxIds), cancellation);
            await failures.KeepAsync(DeleteAsync(page.Ids, isRecorded: false, cancellation));
            after = page.Next;
        }
        while (after is not null);
        failures.ThrowFirst();
    }

    /// <summary>Deletes those of the values that have ended for this member, and confirms that. Returns their rows.</summary>
    /// <param name="ids">Up to <see cref="ValueRules.MaxIds"/> values.</param>
    /// <param name="isRecorded">Whether the member has erased them itself, so that they also go if the chain does not know them.</param>
    /// <param name="cancel">Stops waiting.</param>
    public async Task<Dictionary<Guid, ValueRow>> DeleteAsync(IReadOnlyCollection<Guid> ids, bool isRecorded, CancellationToken cancel)
    {
        if (ids.Count == 0)
            return [];
        var self = _holding.Self;
        using var claim = await _holding.Claims.SeizeAsync(ids, cancel);
        var (rows, _) = await Chain.ReadAsync(_holding.Sender, ids, cancel);
        var ended = ids.Where(id => rows.TryGetValue(id, out var row) && row.Decides(self) ? row.HasEndedFor(self) : isRecorded).ToList();
        // A restore repeats only erasures. A revocation that it has undone gives the value back.
        var isErased = ended.ToLookup(id => isRecorded || rows[id].IsErased);
        _holding.Forget(ended);
        _holding.SetAside.Remove(ended);
        if (ended.Count > 0)
            await _holding.Shelf.EraseAsync([.. isErased[true]], revoked: [.. isErased[false]]);
        // A host that is not active would hide the erasure from the one that is.
        var confirmed = rows.Values.Where(row => row.StateOf(self) == HolderState.Erasing && _holder.Role == HostRole.Active);
        await Chain.SendAsync(confirmed.Select(row => row.Id), some => new ConfirmPrivateErasures(_holding.Sender, some), cancel);
        return rows;
    }

    /// <summary>After a restore, repeats the erasures that the chain has lost.</summary>
    public async Task ReplayAsync(CancellationToken cancellation)
    {
        using var turn = await _replaying.TakeAsync(cancellation);
        if (!NeedsReplay)
            return;
        var (history, shelf) = (Chain.History, _holding.Shelf);
        await shelf.RecoverLogsAsync();
        // A value that is here was granted again after the member had given it up.
        foreach (var ids in shelf.ErasedIds().Chunk(ValueRules.MaxIds))
            await RepeatAsync(shelf.Lacking(ids), cancellation);
        _replayed = history;
        _holding.CheckWithin(TimeSpan.Zero);
        // A full disk must not fail the caller. Without the note, the next start only repeats this.
        await shelf.WriteNoteAsync(HistoryNote, OwnKeys.BytesOf(history)).Ended();
    }

    /// <summary>The chain cannot tell a repeated erasure from a hostile one, so a value that a row holds stays at the others.</summary>
    public async Task RepeatAsync(IReadOnlyCollection<Guid> ids, CancellationToken cancellation)
    {
        var (rows, _) = await Chain.ReadAsync(_holding.Sender, ids, cancellation);
        var isHeld = rows.Values.Where(row => row.IsFor(_holding.Self) || row.IsAt(_holding.Self))
            .ToLookup(row => row.Rows > 0, row => row.Id);
        await Chain.SendAsync(isHeld[false], some => new ErasePrivateValues(_holding.Sender, some), cancellation);
        await Chain.SendAsync(isHeld[true], some => new DropPrivateValues(_holding.Sender, some), cancellation);
    }
}
