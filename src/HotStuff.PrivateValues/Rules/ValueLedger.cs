using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

/// <summary>What a member holds of one sender, and the lengths of its queues.</summary>
internal sealed record Account(long Values, long Bytes, long[] Queued);

/// <summary>
/// The entries of private values in the replicated state (docs/internals/private-values.md). They are no rows of a table, so they stay out
/// of the change feed and of copies.
/// </summary>
internal sealed class ValueLedger(TypedStateMachine machine)
{
    /// <summary>How long a value is kept that no command has used.</summary>
    public const long UnusedMilliseconds = 24 * 60 * 60 * 1000;

    // The row of an erased value waits this long for confirmations. A holder that returns later deletes what the chain does not know.
    private const long ErasedMilliseconds = 30 * UnusedMilliseconds;

    private enum Kind : byte
    {
        Account = (byte)'a',
        Contact = (byte)'c',
        Queue = (byte)'q',
        Request = (byte)'r',
        Timer = (byte)'t',
        Row = (byte)'v',
    }

    public long Now => machine.State.Clock.Time;

    private CommandStore Entries => machine.State.Tables;

    public byte[]? FindEncoded(string sender, Guid id) => Ids.IsMember(sender) ? Entries.Find(Key(Kind.Row, sender, id)) : null;

    public ValueRow? Find(string sender, Guid id) => FindEncoded(sender, id) is { } bytes ? ValueRow.Read(bytes) : null;

    public Guid? FindRequest(string sender, byte[] request) =>
        Entries.Find([.. Key(Kind.Request, sender), .. request]) is { } id ? Ids.Read(id) : null;

    public IEnumerable<ValueRow> RowsOf(string sender, Guid? after) =>
        Scan(Key(Kind.Row, sender), after).Select(entry => ValueRow.Read(entry.Value));

    public IEnumerable<Guid> QueueOf(string holder, string sender, Work queue, Guid? after)
    {
        var prefix = QueueKey(holder, sender, queue);
        var start = Ids.PackOf(after ?? Guid.Empty);
        foreach (var (key, bits) in Entries.Scan([.. prefix, .. Ids.BytesOf(start)], KeyValueCommand.EndOf(prefix)))
        {
            var pack = Ids.Read(key.AsSpan(prefix.Length));
            for (var index = after is { } last && pack == start ? Ids.IndexOf(last) + 1 : 0; index < Ids.PerPack; index++)
            {
                if ((bits[index / 8] & (1 << (index % 8))) != 0)
                    yield return Ids.InPack(pack, index);
            }
        }
    }

    public IEnumerable<(string Sender, Account Account)> AccountsOf(string holder) => Scan(Key(Kind.Account, holder), after: null)
        .Select(entry => (Convert.ToHexStringLower(entry.Key.AsSpan(^Ids.MemberBytes)), ReadAccount(entry.Value)));

    public Account AccountOf(string holder, string sender) => ReadAccount(Entries.Find(AccountKey(holder, sender)));

    public ImmutableArray<Contact> ContactsOf(string member) => ContactList.Read(Entries.Find(Key(Kind.Contact, member)));

    public void SetContacts(string member, IEnumerable<Contact> all) => Entries.Put(Key(Kind.Contact, member), ContactList.ToBytes(all));

    /// <summary>Adds a row whose holders are all <see cref="HolderState.Done"/>.</summary>
    public void Add(ValueRow row)
    {
        for (var i = 0; i < row.Holders.Length; i++)
            Move(row, i, i == 0 ? HolderState.Holding : HolderState.Awaiting);
        if (row.Request.Length > 0)
            Entries.Put([.. Key(Kind.Request, row.Sender), .. row.Request], Ids.BytesOf(row.Id));
        Save(row);
        WakeBy(row.Sender, Ids.PackOf(row.Id), row.Due);
    }

    /// <summary>Keeps a value until its time of erasure. The pack's timer may then run early, and set itself again.</summary>
    public void Keep(ValueRow row)
    {
        if (row.Due == row.EraseAt)
            return;
        row.Due = row.EraseAt;
        Save(row);
    }

    public void Change(ValueRow row, int holder, HolderState state)
    {
        Move(row, holder, state);
        if (row.IsErased && Array.TrueForAll(row.Holders, one => one.State == HolderState.Done))
        {
            if (row.Request.Length == 0)
            {
                Remove(row);
                return;
            }

            // Without its row, a retry of the request would share the erased bytes again.
            row.Due = Math.Min(row.Due, Now + UnusedMilliseconds);
            WakeBy(row.Sender, Ids.PackOf(row.Id), row.Due);
        }

        Save(row);
    }

    public void Erase(ValueRow row)
    {
        if (row.IsErased)
            return;
        for (var i = 0; i < row.Holders.Length; i++)
        {
            if (row.Holders[i].State != HolderState.Done)
                Move(row, i, HolderState.Erasing);
        }

        (row.IsErased, row.Due) = (true, Now + ErasedMilliseconds);
        Save(row);
        WakeBy(row.Sender, Ids.PackOf(row.Id), row.Due);
    }

    /// <summary>Runs the timer of a pack.</summary>
    public void Expire(string sender, Guid pack)
    {
        Entries.Delete(Key(Kind.Timer, sender, pack));
        var next = ValueRow.Never;
        foreach (var row in RowsOfPack(sender, pack).Select(entry => ValueRow.Read(entry.Value)).ToList())
        {
            if (row.Due > Now)
                next = Math.Min(next, row.Due);
            else if (row.IsErased)
                Remove(row);
            else
                Erase(row);
        }

        WakeBy(sender, pack, next);
    }

    private static byte[] Key(Kind kind, string member) => [0, (byte)OwnEntry.PrivateValue, (byte)kind, .. Convert.FromHexString(member)];

    private static byte[] Key(Kind kind, string member, Guid id) => [.. Key(kind, member), .. Ids.BytesOf(id)];

    private static byte[] AccountKey(string holder, string sender) => [.. Key(Kind.Account, holder), .. Convert.FromHexString(sender)];

    private static byte[] QueueKey(string holder, string sender, Work queue) =>
        [.. Key(Kind.Queue, holder), .. Convert.FromHexString(sender), (byte)queue];

    private static Account ReadAccount(byte[]? bytes)
    {
        // A reader returns 0 after the end of its bytes.
        var reader = new CanonicalReader(bytes);
        return new Account(reader.Int64(), reader.Int64(), [reader.Int64(), reader.Int64(), reader.Int64()]);
    }

    private static Work? QueueFor(ValueRow row, HolderState state) => state switch
    {
        HolderState.Awaiting => row.Length <= ValueRow.SmallBytes ? Work.FetchSmall : Work.FetchLarge,
        HolderState.Erasing => Work.Erase,
        _ => null,
    };

    private IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] prefix, Guid? after) =>
        Entries.Scan(after is { } id ? [.. prefix, .. Ids.BytesOf(id), 0] : prefix, KeyValueCommand.EndOf(prefix));

    private IEnumerable<KeyValuePair<byte[], byte[]>> RowsOfPack(string sender, Guid pack) =>
        Scan(Key(Kind.Row, sender, pack)[..^1], after: null);

    private void Save(ValueRow row) => Entries.Put(Key(Kind.Row, row.Sender, row.Id), row.ToBytes());

    /// <summary>Changes a holder's state in the row, its queues and its account. The caller saves the row.</summary>
    private void Move(ValueRow row, int index, HolderState state)
    {
        var (holder, before) = row.Holders[index];
        row.Holders[index].State = state;
        var key = AccountKey(holder, row.Sender);
        var (values, bytes, queued) = ReadAccount(Entries.Find(key));
        if (QueueFor(row, before) is { } left)
        {
            Toggle(QueueKey(holder, row.Sender, left), row.Id);
            queued[(int)left]--;
        }

        if (QueueFor(row, state) is { } entered)
        {
            Toggle(QueueKey(holder, row.Sender, entered), row.Id);
            queued[(int)entered]++;
        }

        // An erasure frees the share at once. Otherwise a reader that confirms nothing could block the values for all members.
        var added = (state <= HolderState.Holding ? 1 : 0) - (before <= HolderState.Holding ? 1 : 0);
        Span<byte> account = stackalloc byte[5 * 8];
        var writer = new CanonicalWriter(account);
        writer.Int64(values + added);
        writer.Int64(bytes + (added * row.Length));
        foreach (var count in queued)
            writer.Int64(count);
        Entries.Put(key, account);
    }

    /// <summary>Adds an id to a queue, or removes it. A queue has one entry for each pack, with a bit for each value.</summary>
    private void Toggle(byte[] queue, Guid id)
    {
        byte[] key = [.. queue, .. Ids.BytesOf(Ids.PackOf(id))];
        var (bits, index) = (Entries.Find(key) ?? new byte[Ids.PerPack / 8], Ids.IndexOf(id));
        bits[index / 8] ^= (byte)(1 << (index % 8));
        if (bits.AsSpan().ContainsAnyExcept((byte)0))
            Entries.Put(key, bits);
        else
            Entries.Delete(key);
    }

    private void Remove(ValueRow row)
    {
        for (var i = 0; i < row.Holders.Length; i++)
        {
            if (row.Holders[i].State != HolderState.Done)
                Move(row, i, HolderState.Done);
        }

        if (row.Request.Length > 0)
            Entries.Delete([.. Key(Kind.Request, row.Sender), .. row.Request]);
        Entries.Delete(Key(Kind.Row, row.Sender, row.Id));
        var pack = Ids.PackOf(row.Id);
        var hasMore = Entries.Contains(Key(Kind.Row, row.Sender, Ids.InPack(pack, Ids.IndexOf(row.Id) + 1)));
        if (hasMore || RowsOfPack(row.Sender, pack).Any() || TimerOf(row.Sender, pack) is not { } timer)
            return;
        machine.TimerQueue.Cancel(timer);
        Entries.Delete(Key(Kind.Timer, row.Sender, pack));
    }

    private TimerId? TimerOf(string sender, Guid pack)
    {
        if (Entries.Find(Key(Kind.Timer, sender, pack)) is not { } bytes)
            return null;
        var reader = new CanonicalReader(bytes);
        return new TimerId(DateTimeOffset.FromUnixTimeMilliseconds(reader.Int64()), reader.Int64());
    }

    /// <summary>Makes the pack's timer run at this time or earlier.</summary>
    private void WakeBy(string sender, Guid pack, long time)
    {
        var earlier = TimerOf(sender, pack);
        if (time >= (earlier?.Due.ToUnixTimeMilliseconds() ?? ValueRow.Never))
            return;
        if (earlier is not null)
            machine.TimerQueue.Cancel(earlier);
        var (due, number) = machine.TimerQueue.AddCancelable(
            DateTimeOffset.FromUnixTimeMilliseconds(time), new ExpirePrivateValues(sender, pack));
        Entries.Put(Key(Kind.Timer, sender, pack), [.. OwnKeys.BytesOf(due.ToUnixTimeMilliseconds()), .. OwnKeys.BytesOf(number)]);
    }
}
