using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// A replicated key-value store: <see cref="KeyValueCommand"/> builds its commands, and <see cref="KeyValueResult"/> parses its results.
/// Keys and values are byte strings; keys are ordered by their bytes. Each replica keeps the store in memory or on disk.
/// </summary>
public sealed class KeyValueStore : IStateMachine, IProvableState, IStoredMachine, IChangeFeed
{
    /// <summary>Maximum total size of a scan's entries in bytes, unless the first entry alone is larger.</summary>
    public const int MaxScanBytes = 64 * 1024;

    // Each command writes at most one key, as its last step, so unlike a StoredStateMachine this store needs no undo and no copies.
    private readonly EntryStore _store = new(KeyValueFormat.Instance);
    private readonly KeyValueChanges _changes = new();

    /// <summary>The number of keys. On disk, counting them takes a full scan.</summary>
    public int Count => checked((int)_store.Entries.Count);

    string IStateMachine.StateMachineName => MachineNames.KeyValue;

    internal KeyValueChanges Changes => _changes;

    EntryStore IStoredMachine.Store => _store;

    Height IChangeFeed.LastChanged => _changes.LastChanged;

    /// <inheritdoc/>
    public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        _changes.Forget();
        _store.Ledger?.ChargeNobody();
        Execute(command, result);
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        if (ChangesQuery.TryRead(query) is { } changes)
            _changes.WritePage(changes, result);
        else
            Read(query, result);
    }

    void IStateMachine.Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        _changes.Begin(new ChangePlace(context.Height.Number, context.Position), context.Block);
        _store.ChargeCaller(context);
        Execute(command, result);
    }

    void IStoredMachine.OnRestored(Height height) => _changes.Restart(height);

    Height? IChangeFeed.WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page) =>
        ChangesQuery.TryRead(topic) is { } query ? _changes.WriteNextPage(query.Prefix, after, page) : null;

    /// <inheritdoc/>
    public string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return KeyValueRights.WhyDenied(
            grant, isQuery && ChangesQuery.TryRead(command) is { } changes ? KeyValueCommand.ScanPrefix(changes.Prefix, 0) : command);
    }

    /// <summary>
    /// Writes version (1 byte, 1), number of entries (4), and the entries in order: key length (LEB128), key, value length, value.
    /// </summary>
    public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

    /// <summary>Starts a copy-on-write snapshot, without a pass over the entries.</summary>
    public IStateSnapshot BeginSnapshot() => _store.BeginSnapshot();

    /// <inheritdoc/>
    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        _store.Restore(snapshot);
        _changes.Forget();
    }

    /// <inheritdoc/>
    public void Restore(Stream snapshot)
    {
        _store.Restore(snapshot);
        _changes.Forget();
    }

    /// <inheritdoc/>
    public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        return _store.Format.ReadEntries(snapshot, isWhole);
    }

    /// <summary>SHA-256 of the snapshot, cached until the next change. It costs a full pass: a few ms for 10,000 keys.</summary>
    public Digest Digest() => _store.Digest();

    void IStoredMachine.AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
    {
        var key = command switch
        {
            [(byte)KeyValueOperation.Get or (byte)KeyValueOperation.Delete, .. var rest] => rest,
            [(byte)KeyValueOperation.Increment, _, _, _, _, _, _, _, _, .. var rest] => rest,
            [(byte)KeyValueOperation.CompareAndSwap, _, .. var rest] when KeyValueFields.TryRead(ref rest, out var first) => first,
            [(byte)KeyValueOperation.Put, .. var rest]
                when _store.ReadsBeforeWrites && KeyValueFields.TryRead(ref rest, out var first) => first,
            _ => [],
        };
        if (IsKey(key))
            keys.Add(key.ToArray());
    }

    private void Execute(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        if (command.IsEmpty)
            return;

        var arguments = command[1..];
        switch ((KeyValueOperation)command[0])
        {
            case KeyValueOperation.Noop:
                break;
            case KeyValueOperation.Put:
                Put(arguments, result);
                break;
            case KeyValueOperation.Delete:
                Delete(arguments, result);
                break;
            case KeyValueOperation.CompareAndSwap:
                CompareAndSwap(arguments, result);
                break;
            case KeyValueOperation.Increment:
                Increment(arguments, result);
                break;
            default:
                Read(command, result);
                break;
        }
    }

    private void Read(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        var operation = query.IsEmpty ? default : (KeyValueOperation)query[0];
        if (operation == KeyValueOperation.Get)
            Get(query[1..], result);
        else if (operation == KeyValueOperation.Scan)
            Scan(query[1..], result);
        else
            Answer(result, KeyValueStatus.BadCommand);
    }

    private void Get(ReadOnlySpan<byte> key, IBufferWriter<byte> result)
    {
        if (!IsKey(key))
            Answer(result, KeyValueStatus.BadCommand);
        else if (_store.Entries.TryGet(key, out var value))
            Answer(result, KeyValueStatus.Value, value);
        else
            Answer(result, KeyValueStatus.NotFound);
    }

    private void Put(ReadOnlySpan<byte> arguments, IBufferWriter<byte> result)
    {
        if (!KeyValueFields.TryRead(ref arguments, out var key) || !IsKey(key))
            Answer(result, KeyValueStatus.BadCommand);
        else
            Set(key, arguments, result);
    }

    private void Delete(ReadOnlySpan<byte> key, IBufferWriter<byte> result)
    {
        if (!IsKey(key))
        {
            Answer(result, KeyValueStatus.BadCommand);
        }
        else if (_store.Entries.TryGet(key, out _))
        {
            _store.DeleteCharged(key);
            _changes.Add(key, [], isRemoval: true);
            Answer(result, KeyValueStatus.Ok);
        }
        else
        {
            Answer(result, KeyValueStatus.NotFound);
        }
    }

    private void CompareAndSwap(ReadOnlySpan<byte> arguments, IBufferWriter<byte> result)
    {
        ReadOnlySpan<byte> expected = [];
        var expectsValue = !arguments.IsEmpty && arguments[0] == 1;
        var value = arguments.IsEmpty ? arguments : arguments[1..];
        if (arguments.IsEmpty || arguments[0] > 1 || !KeyValueFields.TryRead(ref value, out var key) || !IsKey(key)
            || (expectsValue && !KeyValueFields.TryRead(ref value, out expected)))
        {
            Answer(result, KeyValueStatus.BadCommand);
            return;
        }

        var exists = _store.Entries.TryGet(key, out var current);
        if (exists != expectsValue || (exists && !expected.SequenceEqual(current)))
        {
            if (exists)
                Answer(result, KeyValueStatus.Mismatch, current);
            else
                Answer(result, KeyValueStatus.NotFound);
            return;
        }

        Set(key, value, result);
    }

    private void Increment(ReadOnlySpan<byte> arguments, IBufferWriter<byte> result)
    {
        if (arguments.Length < 8 || !IsKey(arguments[8..]))
        {
            Answer(result, KeyValueStatus.BadCommand);
            return;
        }

        var delta = BinaryPrimitives.ReadInt64BigEndian(arguments);
        var key = arguments[8..];
        var number = 0L;
        if (_store.Entries.TryGet(key, out var value) && (!Utf8Parser.TryParse(value, out number, out var used) || used != value.Length))
        {
            Answer(result, KeyValueStatus.NotANumber);
            return;
        }

        var sum = unchecked(number + delta);
        if ((sum < number) != (delta < 0))
        {
            Answer(result, KeyValueStatus.Overflow);
            return;
        }

        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(sum, digits, out var length);
        if (TrySet(key, digits[..length]))
            Answer(result, KeyValueStatus.Value, digits[..length]);
        else
            Answer(result, KeyValueStatus.QuotaExceeded);
    }

    private void Scan(ReadOnlySpan<byte> arguments, IBufferWriter<byte> result)
    {
        var reader = new CanonicalReader(arguments);
        var limit = reader.Int32();
        var end = arguments[reader.Position..];
        if (reader.Failed || limit < 0 || !KeyValueFields.TryRead(ref end, out var start))
        {
            Answer(result, KeyValueStatus.BadCommand);
            return;
        }

        // Collect the entries first, because the "has more" flag that precedes them depends on them.
        var room = (result as IResultWriter)?.Room - 2L ?? long.MaxValue;
        var (count, bytes, hasMore) = (0, 0L, false);
        var chosen = new ArrayBufferWriter<byte>();
        using var entry = _store.Entries.OpenCursor();
        for (entry.Seek(start, end.IsEmpty ? null : end.ToArray()); entry.IsValid; entry.Next())
        {
            bytes += (2 * Varint.MaxSize) + entry.Key.Length + entry.Value.Length;
            hasMore = count == Math.Min(limit, KeyValueCommand.MaxScanEntries) || (bytes > MaxScanBytes && count > 0);
            if (hasMore)
                break;
            room -= KeyValueFields.SizeOf(entry.Key) + KeyValueFields.SizeOf(entry.Value);
            if (room < 0)
            {
                // The result would be discarded, so stop reading.
                ((IResultWriter)result).GiveUp();
                return;
            }

            KeyValueFields.Write(chosen, entry.Key);
            KeyValueFields.Write(chosen, entry.Value);
            count++;
        }

        Answer(result, KeyValueStatus.Entries, [hasMore ? (byte)1 : (byte)0]);
        result.Write(chosen.WrittenSpan);
    }

    private void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, IBufferWriter<byte> result) =>
        Answer(result, TrySet(key, value) ? KeyValueStatus.Ok : KeyValueStatus.QuotaExceeded);

    private bool TrySet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!_store.TryPutCharged(key, value, Allowance.Quota))
            return false;
        _changes.Add(key, value, isRemoval: false);
        return true;
    }

    private static void Answer(IBufferWriter<byte> result, KeyValueStatus status, ReadOnlySpan<byte> bytes = default)
    {
        if (result is IResultWriter bounded && 1 + bytes.Length > bounded.Room)
        {
            bounded.GiveUp();
            return;
        }

        var span = result.GetSpan(1 + bytes.Length);
        span[0] = (byte)status;
        bytes.CopyTo(span[1..]);
        result.Advance(1 + bytes.Length);
    }

    private static bool IsKey(ReadOnlySpan<byte> bytes) => EntryStore.IsKey(bytes);
}

/// <summary>Access control of the key-value store. A grant's scope is a key prefix.</summary>
internal static class KeyValueRights
{
    /// <summary>Returns the reason for denial, or null. The store itself rejects malformed commands.</summary>
    public static string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command)
    {
        var operation = command.IsEmpty ? KeyValueOperation.Noop : (KeyValueOperation)command[0];
        var needed = operation switch
        {
            KeyValueOperation.Noop => ClientRights.None,
            KeyValueOperation.Put or KeyValueOperation.Delete => ClientRights.Write,
            // These two also need the right to read, because their results reveal the current value.
            KeyValueOperation.CompareAndSwap or KeyValueOperation.Increment => ClientRights.Read | ClientRights.Write,
            _ => ClientRights.Read,
        };
        if ((grant.Rights & needed) != needed)
            return $"{grant.Name} may not {((needed & ~grant.Rights).HasFlag(ClientRights.Write) ? "write" : "read")}";
        return grant.Scope.Length == 0 || operation == KeyValueOperation.Noop
            || IsWithin(Encoding.UTF8.GetBytes(grant.Scope), operation, command[1..])
            ? null
            : $"{grant.Name} may use keys that begin with \"{grant.Scope}\" and no others";
    }

    private static bool IsWithin(ReadOnlySpan<byte> scope, KeyValueOperation operation, ReadOnlySpan<byte> arguments)
    {
        switch (operation)
        {
            case KeyValueOperation.Put:
                return KeyValueFields.TryRead(ref arguments, out var put) && put.StartsWith(scope);
            case KeyValueOperation.CompareAndSwap:
                arguments = arguments.IsEmpty ? arguments : arguments[1..];
                return KeyValueFields.TryRead(ref arguments, out var swapped) && swapped.StartsWith(scope);
            case KeyValueOperation.Increment:
                return arguments.Length > 8 && arguments[8..].StartsWith(scope);
            case KeyValueOperation.Scan:
                arguments = arguments.Length < 4 ? [] : arguments[4..];
                // The range is within the scope if its end has the prefix too, or is the prefix's upper bound.
                return KeyValueFields.TryRead(ref arguments, out var start) && start.StartsWith(scope)
                    && !arguments.IsEmpty && (arguments.StartsWith(scope) || arguments.SequenceEqual(KeyValueCommand.EndOf(scope)));
            default:
                return arguments.StartsWith(scope);
        }
    }
}
