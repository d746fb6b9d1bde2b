using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

/// <summary>
/// The records of private values in the replicated state (docs/internals/private-values.md). They are no rows of a table, so they stay out
/// of the change feed and of copies. <see cref="Format5Ledger"/> overrides what typed format 5 does differently.
/// </summary>
internal class ValueLedger(TypedStateMachine machine, Func<int, ReaderShare> shareIn)
{
    /// <summary>How long a value is kept that no command has used.</summary>
    public const long UnusedMilliseconds = StoredResponses.Day;

    /// <summary>How long the row of an erased value waits for confirmations.</summary>
    protected const long ErasedMilliseconds = 30 * StoredResponses.Day;

    private const int MaxCached = 16;

    public HolderQueues Queues { get; } = new(machine.State.Tables);

    public long Now => State.Clock.Time;

    protected MachineState State => machine.State;

    protected PackTimers Timers { get; } = new(machine);

    private CommandStore Entries => State.Tables;

    /// <summary>A value whose time has come is erased, although only a later command records that.</summary>
    public ValueRow? Find(string sender, Guid id) =>
        Ids.IsMember(sender) && Entries.Find(LedgerKeys.Row(sender, id)) is { } bytes ? Read(bytes) : null;

    /// <summary>Finds and encodes rows for a query. A host checks all of its values, which must not fill the replicas' cache.</summary>
    public IEnumerable<byte[]> FindEncoded(string sender, ImmutableArray<Guid> ids)
    {
        using var pass = ids.Length > MaxCached ? State.Store.Entries.OpenPass() : null;
        var (end, isValid) = (KeyValueCommand.EndOf(LedgerKeys.Row(sender)), false);
        foreach (var key in ids.Select(id => LedgerKeys.Row(sender, id)))
        {
            // The values of a pack follow each other.
            if (isValid)
                pass!.Next();
            if (!(isValid && pass!.IsValid && pass.Key.SequenceEqual(key)))
                pass?.Seek(key, end);
            isValid = pass is { IsValid: true };
            if ((pass is null ? Entries.Find(key) : isValid && pass.Key.SequenceEqual(key) ? pass.Value.ToArray() : null) is { } bytes)
                yield return IsDue(ValueRow.DueIn(bytes)) ? Read(bytes).ToBytes() : bytes;
        }
    }

    /// <summary>Lists rows for a query, past the cache.</summary>
    public IEnumerable<ValueRow> RowsOf(string sender, Guid? after)
    {
        using var pass = State.Store.Entries.OpenPass();
        var all = LedgerKeys.Row(sender);
        for (pass.Seek(after is { } id ? [.. LedgerKeys.Row(sender, id), 0] : all, KeyValueCommand.EndOf(all)); pass.IsValid; pass.Next())
            yield return Read(pass.Value);
    }

    public Guid? FindRequest(string sender, byte[] digest) =>
        Entries.Find(LedgerKeys.Request(sender, digest)) is { } id ? Ids.Read(id) : null;

    public ImmutableArray<Contact> ContactsOf(string member) => ContactList.Read(Entries.Find(LedgerKeys.Contacts(member)));

    public void SetContacts(string member, IEnumerable<Contact> all) => Entries.Put(LedgerKeys.Contacts(member), ContactList.ToBytes(all));

    /// <summary>Null if the sender's share at a reader has room for these additional values and bytes.</summary>
    public string? WhyFull(string reader, string sender, int values, int bytes, int shares = 1)
    {
        var (share, held) = (shareIn(State.Version), Queues.AccountOf(reader, sender));
        var fits = held.Values + values <= (Int128)shares * share.Values && held.Bytes + bytes <= (Int128)shares * share.Bytes;
        return fits ? null : FormattableString.Invariant(
            $"{State.Owners.Find(reader)!.Name} holds at most {share.Values} values and {share.Bytes} bytes of one sender")
            + ": erase some, or raise the share";
    }

    /// <summary>Stores a new or changed row, or removes it if nothing needs it any more. The holders' queues follow.</summary>
    public void Save(ValueRow row) => Replace(row, Settle(row));

    /// <summary>Runs the timer of a pack that was shared in typed format 5. The holders then watch the times of its values.</summary>
    public virtual void RunTimer(string sender, Guid pack)
    {
        Timers.Forget(sender, pack);
        RowsOfPack(sender, pack).ToList().ForEach(Save);
    }

    protected virtual bool IsDue(long time) => State.HasPassed(time);

    /// <summary>Draws the consequences of a change. Null removes the row.</summary>
    protected virtual ValueRow? Settle(ValueRow row)
    {
        if (!row.Has(HolderState.Awaiting))
            row = row.Moved(HolderState.Handing, HolderState.Erasing);
        if (row is { Stage: Stage.Stored, Rows: 0 } || !(row.Has(HolderState.Awaiting) || row.Has(HolderState.Holding)))
            row = row.Erased();
        if (!row.IsErased)
            return row.HasTail ? row : row with { HasTail = true };

        // A retry of the share must find the row for as long as its command has a stored response.
        var retried = row.Request.Length == 0 ? Now : State.Retention.AllExpired;
        row = row with { HasTail = true, Due = row.Origin!.IsErased ? row.Due : Math.Max(Now + ErasedMilliseconds, retried) };
        if (row.Due > Now && row.Has(HolderState.Erasing))
            return row;
        // One host confirms for its member, so another learns of the erasure only from the row.
        var needed = row.Holders.Any(holder => ContactsOf(holder.Member).Length > 1) ? State.Retention.AllExpired : retried;
        // While the service's rows name the value, no other value may get its id.
        var due = row.Rows > 0 ? ValueRow.Never : Math.Min(row.Due, needed);
        return due > Now ? row.Moved(HolderState.Erasing, HolderState.Done) with { Due = due } : null;
    }

    protected virtual bool IsMoved(ValueRow? before, ValueRow? after, int holder) => Place.Of(before, holder) != Place.Of(after, holder);

    protected virtual void Replace(ValueRow row, ValueRow? after)
    {
        for (var i = 0; i < row.Holders.Length; i++)
        {
            if (IsMoved(row.Origin, after, i))
                Queues.Move(row.Holders[i].Member, row, Place.Of(row.Origin, i), Place.Of(after, i));
        }

        if (after is not null)
        {
            Entries.Put(LedgerKeys.Row(row.Sender, row.Id), after.ToBytes());
            if (row is { Origin: null, Request.Length: > 0 })
                Entries.Put(LedgerKeys.Request(row.Sender, row.Request), Ids.BytesOf(row.Id));
            return;
        }

        Entries.Delete(LedgerKeys.Row(row.Sender, row.Id));
        if (row.Request.Length > 0 && FindRequest(row.Sender, row.Request) == row.Id)
            Entries.Delete(LedgerKeys.Request(row.Sender, row.Request));
        var pack = Ids.PackOf(row.Id);
        var hasMore = Entries.Contains(LedgerKeys.Row(row.Sender, Ids.InPack(pack, Ids.IndexOf(row.Id) + 1)));
        if (!hasMore && Timers.Find(row.Sender, pack) is not null && !RowsOfPack(row.Sender, pack).Any())
            Timers.Cancel(row.Sender, pack);
    }

    protected IEnumerable<ValueRow> RowsOfPack(string sender, Guid pack)
    {
        var prefix = LedgerKeys.Row(sender, pack)[..^1];
        return Entries.Scan(prefix, KeyValueCommand.EndOf(prefix)).Select(entry => Read(entry.Value));
    }

    private ValueRow Read(ReadOnlySpan<byte> bytes)
    {
        var row = ValueRow.Read(bytes);
        return (!row.IsErased && IsDue(row.Due) ? row.Erased() : row) with { Origin = row };
    }
}
