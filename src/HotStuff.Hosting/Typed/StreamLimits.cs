namespace HotStuff.Hosting;

/// <summary>Bounds the streams of one endpoint: their number, their own queries, and the memory of their own pages. Thread-safe.</summary>
internal sealed class StreamLimits(int maxStreams, string? setting = null) : IDisposable
{
    public const int DefaultMaxStreams = 4096;

    private const long MaxHeldBytes = 64 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<CallerAddress, HashSet<CancellationTokenSource>> _byAddress = [];
    private readonly OrderedDictionary<CancellationTokenSource, int> _held = [];
    private int _streams;
    private long _heldBytes;

    /// <summary>For the queries that check a subscriber's position.</summary>
    public QuerySlots Opening { get; } = new();

    /// <summary>For the queries that read a page for one stream.</summary>
    public QuerySlots CatchingUp { get; } = new();

    /// <summary>At the limit, a stream displaces one of the address that has the most, unless that is about its own number.</summary>
    public bool TryAdd(CallerAddress address, CancellationTokenSource stream)
    {
        lock (_lock)
        {
            if (_streams >= maxStreams)
            {
                var (busiest, itsStreams) = _byAddress.MaxBy(one => one.Value.Count);
                if (itsStreams.Count <= (_byAddress.GetValueOrDefault(address)?.Count ?? 0) + 1)
                    return false;
                var displaced = itsStreams.First();
                Remove(busiest, displaced);
                _ = displaced.CancelAsync();
            }

            if (!_byAddress.TryGetValue(address, out var streams))
                _byAddress.Add(address, streams = []);
            streams.Add(stream);
            _streams++;
            return true;
        }
    }

    public void Remove(CallerAddress address, CancellationTokenSource stream)
    {
        lock (_lock)
        {
            Release(stream);
            if (!_byAddress.TryGetValue(address, out var streams) || !streams.Remove(stream))
                return;
            _streams--;
            if (streams.Count == 0)
                _byAddress.Remove(address);
        }
    }

    /// <summary>Counts a page that only this stream writes. Above the limit, the streams that have held theirs longest are ended.</summary>
    public void Hold(CancellationTokenSource stream, int bytes)
    {
        lock (_lock)
        {
            while (_held.Count > 0 && _heldBytes + bytes > MaxHeldBytes)
            {
                var stalled = _held.GetAt(0).Key;
                Release(stalled);
                _ = stalled.CancelAsync();
            }

            _held.Add(stream, bytes);
            _heldBytes += bytes;
        }
    }

    public void Release(CancellationTokenSource stream)
    {
        lock (_lock)
        {
            if (_held.Remove(stream, out var bytes))
                _heldBytes -= bytes;
        }
    }

    public override string ToString() => setting is null ? $"limit {maxStreams}" : $"limit {maxStreams}, {setting}";

    public void Dispose()
    {
        Opening.Dispose();
        CatchingUp.Dispose();
    }
}
