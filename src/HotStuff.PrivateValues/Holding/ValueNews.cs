using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Name = (string Sender, System.Guid Id);

namespace HotStuff.PrivateValues;

/// <summary>
/// Keeps a subscriber's values equal to those that its member can open (docs/internals/private-values.md, "Subscribers"). After an
/// exception it no longer knows what the subscriber has, so a new one must load the keys again.
/// </summary>
/// <param name="holder">Null for a host without private values. It would learn of no erasure, so its subscriber may keep none.</param>
/// <param name="add">Gives the subscriber a value.</param>
/// <param name="erase">Makes it delete the values with these keys.</param>
internal sealed class ValueNews(Holder? holder, Func<PrivateValue, Task> add, Func<IReadOnlyList<string>, Task> erase) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private const int MaxHints = 1 << 20;
    private const int AddedPerStep = 256;

    private readonly Dictionary<Name, ValueKey> _told = [];
    private readonly ConcurrentQueue<Name> _hints = new();

    // A sender's file is written before a command has used the value, and no further hint says when one has.
    private readonly Dictionary<Name, long> _recent = [];
    private readonly Queue<Name> _round = new();
    private long _nextErasure = long.MinValue;
    private long? _sweptAt;
    private bool _mustList;
    private int _listed;
    private ExceptionDispatchInfo? _failure;

    private Holder Holder => holder!;

    // A chain in memory has its own clock.
    private long Now => Holder.Chain.Capabilities.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task LoadAsync(IAsyncEnumerable<string> keys, CancellationToken cancellation)
    {
        holder?.Watchers.TryAdd(this, value: true);
        await foreach (var key in keys.Select(ValueKey.Parse).WithCancellation(cancellation))
            _told[key.Name] = key;
    }

    /// <summary>Notes that files have changed. Any thread may call it. A sweep finds what does not fit.</summary>
    public void Hint(string sender, IEnumerable<Guid> ids)
    {
        foreach (var id in _hints.Count < MaxHints ? ids : [])
            _hints.Enqueue((sender, id));
    }

    /// <summary>Tells all erasures, and some arrivals. Returns whether more are waiting, or else throws the first failure.</summary>
    public async Task<bool> StepAsync(bool mayAdd, CancellationToken cancellation)
    {
        if (holder is null || _nextErasure <= Now)
        {
            var now = holder is null ? ValueRow.Never : Now;
            await EraseAsync([.. _told.Values.Where(key => key.EraseAt <= now)]);
            _nextErasure = _told.Values.Select(key => key.EraseAt).Append(ValueRow.Never).Min();
        }

        if (holder is null)
            return false;
        var (hints, time) = (Take(_hints.Count, () => _hints.TryDequeue(out var name) ? name : default), holder.Time.GetTimestamp());
        // The pause grows with the values, which keeps sweeps to a few percent of the time.
        var isSweep = _sweptAt is not { } at || holder.Time.GetElapsedTime(at).TotalMilliseconds >= 2000 + Math.Max(_told.Count, _listed);
        await EraseEndedAsync(isSweep ? [.. _told.Keys] : [.. hints.Where(_told.ContainsKey)], cancellation);
        if (isSweep)
            (_sweptAt, _mustList) = (holder.Time.GetTimestamp(), true);
        if (!mayAdd)
        {
            _mustList = true;
            return false;
        }

        hints.ForEach(name => _recent[name] = time);
        if (_round.Count == 0)
            await BeginRoundAsync(cancellation);
        await AddAsync(Take(Math.Min(_round.Count, AddedPerStep), _round.Dequeue), cancellation);
        if (_round.Count == 0)
            _failure?.Throw();
        return _round.Count > 0;
    }

    public void Dispose() => holder?.Watchers.TryRemove(this, out _);

    private static List<Name> Take(int count, Func<Name> next) => [.. Enumerable.Range(0, count).Select(_ => next()).Distinct()];

    private async Task BeginRoundAsync(CancellationToken cancellation)
    {
        foreach (var (name, since) in _recent)
        {
            _round.Enqueue(name);
            if (_told.ContainsKey(name) || Holder.Time.GetElapsedTime(since) > ShelfCheck.RegistrationTime)
                _recent.Remove(name);
        }

        // The active version of the rules may not have private values yet, and the chain then names no member.
        if (_mustList && Holder.Shelves.Any() && await Holder.SelfAsync(cancellation) is var self)
        {
            _listed = 0;
            foreach (var sender in Holder.StoredSenders(self))
            {
                foreach (var name in Holder.ShelfOf(self, sender).Entries.Select(entry => (sender, entry.Id)))
                {
                    _listed++;
                    if (!_told.ContainsKey(name))
                        _round.Enqueue(name);
                }
            }
        }

        _mustList = false;
    }

    private async Task AddAsync(List<Name> names, CancellationToken cancellation)
    {
        foreach (var ids in names.Where(name => !_told.ContainsKey(name)).ToLookup(name => name.Sender, name => name.Id))
        {
            var holding = await Holder.HoldingOfAsync(ids.Key, cancellation);
            var gone = holding.Shelf.Lacking(ids);
            gone.ForEach(id => _recent.Remove((ids.Key, id)));
            var rows = await ReadOpenAsync(holding, [.. ids.Except(gone)], cancellation);
            foreach (var row in rows.Except(holding.Shelf.Lacking(rows)))
            {
                var key = ValueKey.Of(row);
                (_told[key.Name], _nextErasure) = (key, Math.Min(_nextErasure, key.EraseAt));
                try
                {
                    await add(row.ToValue());
                }
                catch (Exception failure) when (!cancellation.IsCancellationRequested)
                {
                    // A value that was erased meanwhile cannot be opened, which is no failure.
                    await EraseEndedAsync([key.Name], cancellation);
                    _failure ??= _told.ContainsKey(key.Name) ? ExceptionDispatchInfo.Capture(failure) : null;
                }
            }
        }
    }

    /// <summary>Only the chain ends a value. A file that is lost is fetched again.</summary>
    private async Task EraseEndedAsync(List<Name> told, CancellationToken cancellation)
    {
        foreach (var keys in told.GroupBy(name => name.Sender, name => _told[name]).SelectMany(same => same.Chunk(ValueRules.MaxIds)))
        {
            var holding = await Holder.HoldingOfAsync(keys[0].Sender, cancellation);
            var open = await ReadOpenAsync(holding, [.. keys.Select(key => key.Id).Order()], cancellation);
            await EraseAsync([.. keys.Except(open.Select(ValueKey.Of))]);
        }
    }

    /// <summary>The rows of those values that a command has used, and that the member may open.</summary>
    private async Task<List<ValueRow>> ReadOpenAsync(Holding holding, Guid[] ids, CancellationToken cancellation) => ids is []
        ? []
        : [.. (await holding.ReadAsync(ids, cancellation)).Rows.Values
            .Where(row => row.IsFor(holding.Self) && row.Stage != Stage.Registered && row.EraseAt > Now)];

    private async Task EraseAsync(List<ValueKey> ended)
    {
        foreach (var keys in ended.Chunk(ValueRules.MaxIds))
            await erase(Array.ConvertAll(keys, key => $"{key}"));
        ended.ForEach(key => _told.Remove(key.Name));
    }
}
