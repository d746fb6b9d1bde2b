using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

/// <summary>What a member holds of one sender, the lengths of its queues, and a time before which none of these values is due.</summary>
internal sealed record Account(long Values, long Bytes, long[] Queued, long Due);

/// <summary>Where a value appears in one holder's queues and account. It follows from the value's row.</summary>
internal readonly record struct Place(Work? Queue, long Due, bool IsCounted)
{
    public static Place Of(ValueRow? row, int holder)
    {
        if (row is null || holder >= row.Holders.Length)
            return new Place(Queue: null, ValueRow.Never, IsCounted: false);
        var state = row.Holders[holder].State;
        Work? queue = state switch
        {
            HolderState.Awaiting => row.Length <= ValueRow.SmallBytes ? Work.FetchSmall : Work.FetchLarge,
            HolderState.Erasing => Work.Erase,
            _ => null,
        };
        // An erasure frees the share at once. Otherwise a reader that confirms nothing could block the values for all members.
        var isCounted = !row.IsErased && state is not (HolderState.Erasing or HolderState.Done);
        // Any holder can let a value expire, because its sender may be gone. Removing the row is left to the sender, who pays for it.
        var watches = row.HasTail && (row.IsErased ? holder == 0 : isCounted && state != HolderState.Named);
        return new Place(queue, watches ? row.Due : ValueRow.Never, isCounted);
    }
}

/// <summary>Each holder's account and queues for each sender. A queue has one entry for each pack, with a bit for each value.</summary>
internal sealed class HolderQueues(CommandStore entries)
{
    private readonly OrderedDictionary<(string Holder, string Sender), Moves> _unwritten = [];
    private bool _isBatch;

    public Account AccountOf(string holder, string sender) =>
        _unwritten.GetValueOrDefault((holder, sender))?.Account ?? Read(entries.Find(LedgerKeys.Account(holder, sender)));

    /// <summary>Runs an action for each item, and then writes each account and pack once. The action may not list a queue.</summary>
    public void Batch<T>(IEnumerable<T> items, Action<T> action)
    {
        _isBatch = true;
        try
        {
            foreach (var item in items)
                action(item);
        }
        finally
        {
            _isBatch = false;
            WriteMoves();
        }
    }

    public IEnumerable<(string Sender, Account Account)> AccountsOf(string holder) =>
        entries.Scan(LedgerKeys.Account(holder), KeyValueCommand.EndOf(LedgerKeys.Account(holder)))
            .Select(entry => (LedgerKeys.SenderIn(entry.Key)!, Read(entry.Value)));

    public IEnumerable<Guid> QueueOf(string holder, string sender, Work queue, Guid? after)
    {
        var (prefix, start) = (LedgerKeys.Queue(holder, sender, queue), Ids.PackOf(after ?? Guid.Empty));
        return entries.Scan([.. prefix, .. Ids.BytesOf(start)], KeyValueCommand.EndOf(prefix)).SelectMany(IdsIn)
            .SkipWhile(id => after is { } last && Ids.PackOf(id) == start && Ids.IndexOf(id) <= Ids.IndexOf(last));
    }

    /// <summary>Passes the first values that are due to an action, which must give each a later time. Returns their number.</summary>
    public int TakeDue(string holder, string sender, long now, Action<Guid> take)
    {
        var due = DueFrom(holder, sender, until: now + 1).SelectMany(IdsIn).Take(ValueRules.MaxIds).ToList();
        Batch(due, take);
        var next = DueFrom(holder, sender, ValueRow.Never).Select(entry => new CanonicalReader(entry.Key.AsSpan(^(8 + Ids.Bytes))).Int64())
            .FirstOrDefault(ValueRow.Never);
        if (AccountOf(holder, sender) is var account && account.Due != next)
            Write(holder, sender, account with { Due = next });
        return due.Count;
    }

    public void Move(string holder, ValueRow row, Place from, Place to)
    {
        if (!_unwritten.TryGetValue((holder, row.Sender), out var moves))
            _unwritten[(holder, row.Sender)] = moves = new Moves { Account = AccountOf(holder, row.Sender) };
        var (values, bytes, queued, due) = moves.Account;
        foreach (var (place, added) in (ReadOnlySpan<(Place, int)>)[(from, -1), (to, 1)])
        {
            if (place.Queue is { } queue)
            {
                moves.Toggle(queue, ValueRow.Never, row.Id);
                queued[(int)queue] += added;
            }

            if (place.Due != ValueRow.Never && from.Due != to.Due)
                moves.Toggle(queue: null, place.Due, row.Id);
            if (place.IsCounted)
                (values, bytes) = (values + added, bytes + (added * row.Length));
        }

        moves.Account = new Account(values, bytes, queued, Math.Min(due, to.Due));
        if (!_isBatch)
            WriteMoves();
    }

    private static IEnumerable<Guid> IdsIn(KeyValuePair<byte[], byte[]> entry) => Enumerable.Range(0, Ids.PerPack)
        .Where(index => (entry.Value[index / 8] & (1 << (index % 8))) != 0)
        .Select(index => Ids.InPack(Ids.Read(entry.Key.AsSpan(^Ids.Bytes)), index));

    private static Account Read(byte[]? bytes)
    {
        // A reader returns 0 after the end of its bytes.
        var from = new CanonicalReader(bytes);
        return new Account(
            from.Int64(), from.Int64(), [from.Int64(), from.Int64(), from.Int64()], from.Remaining > 0 ? from.Int64() : ValueRow.Never);
    }

    /// <summary>Starting at the account's time skips the tombstones of earlier entries.</summary>
    private IEnumerable<KeyValuePair<byte[], byte[]>> DueFrom(string holder, string sender, long until) =>
        AccountOf(holder, sender).Due is var first && first < until
            ? entries.Scan(LedgerKeys.Due(holder, sender, first), LedgerKeys.Due(holder, sender, until))
            : [];

    private void Write(string holder, string sender, Account account)
    {
        var writer = new CanonicalWriter(stackalloc byte[6 * 8]);
        foreach (var number in (ReadOnlySpan<long>)[account.Values, account.Bytes, .. account.Queued])
            writer.Int64(number);
        if (account.Due != ValueRow.Never)
            writer.Int64(account.Due);
        entries.Put(LedgerKeys.Account(holder, sender), writer.Written);
    }

    private void WriteMoves()
    {
        var all = _unwritten.ToList();
        _unwritten.Clear();
        foreach (var ((holder, sender), moves) in all)
        {
            Write(holder, sender, moves.Account);
            foreach (var ((queue, due, pack), bits) in moves.Toggled)
            {
                var prefix = queue is { } work ? LedgerKeys.Queue(holder, sender, work) : LedgerKeys.Due(holder, sender, due);
                byte[] key = [.. prefix, .. Ids.BytesOf(pack)];
                foreach (var (index, stored) in (entries.Find(key) ?? []).Index())
                    bits[index] ^= stored;
                if (bits.AsSpan().ContainsAnyExcept((byte)0))
                    entries.Put(key, bits);
                else
                    entries.Delete(key);
            }
        }
    }

    private sealed class Moves
    {
        public required Account Account { get; set; }

        /// <summary>The ids that enter or leave a queue, or the list of a due time.</summary>
        public SortedDictionary<(Work? Queue, long Due, Guid Pack), byte[]> Toggled { get; } = [];

        public void Toggle(Work? queue, long due, Guid id)
        {
            var (key, index) = ((queue, due, Ids.PackOf(id)), Ids.IndexOf(id));
            if (!Toggled.TryGetValue(key, out var bits))
                Toggled[key] = bits = new byte[Ids.PerPack / 8];
            bits[index / 8] ^= (byte)(1 << (index % 8));
        }
    }
}
