using System.Security.Cryptography;

namespace HotStuff.PrivateValues;

/// <summary>The part of a large value that has arrived.</summary>
internal sealed class PartialValue(IDraft draft, ValueRow row) : IDisposable
{
    private readonly IncrementalHash _hash = Commitment.Begin(row.Sender, row.Id);

    public IDraft Draft => draft;

    public ValueRow Row => row;

    /// <summary>Of the salt and the value.</summary>
    public int Length { get; private set; }

    /// <summary>The members that have sent the bytes.</summary>
    public HashSet<string> Sources { get; } = new(StringComparer.Ordinal);

    public bool IsIntact() => _hash.GetHashAndReset().AsSpan().SequenceEqual(row.Commitment);

    public void Append(ReadOnlySpan<byte> bytes, string source)
    {
        draft.Stream.Write(bytes);
        _hash.AppendData(bytes);
        Length += bytes.Length;
        Sources.Add(source);
    }

    public void Dispose()
    {
        _hash.Dispose();
        draft.Dispose();
    }
}

/// <summary>
/// Keeps the unfinished transfers of one sender's values, so that any holder can continue them. If the bytes of several holders do not
/// match the commitment, each holder gets its own draft of that value. Only the owner of a value's claim may use it. Thread-safe.
/// </summary>
internal sealed class Partials
{
    private const int Max = 16;

    private readonly Dictionary<(Guid Id, string Source), PartialValue> _kept = [];
    private readonly HashSet<Guid> _disputed = [];

    public List<ValueRow> Rows
    {
        get
        {
            lock (_kept)
                return [.. _kept.Values.Select(partial => partial.Row)];
        }
    }

    public int LengthOf(Guid id, string source)
    {
        lock (_kept)
            return _kept.GetValueOrDefault(KeyOf(id, source))?.Length ?? 0;
    }

    public PartialValue? Take(Guid id, string source)
    {
        lock (_kept)
            return _kept.Remove(KeyOf(id, source), out var partial) ? partial : null;
    }

    /// <summary>Beyond the limit, the oldest transfers keep their places, so that some always finish.</summary>
    public void Keep(PartialValue partial, string source)
    {
        lock (_kept)
        {
            if (partial.Length == 0 || _kept.Count >= Max || !_kept.TryAdd(KeyOf(partial.Row.Id, source), partial))
                partial.Dispose();
        }
    }

    public void Dispute(Guid id)
    {
        lock (_kept)
            _disputed.Add(id);
    }

    public void Remove(IReadOnlyCollection<Guid> ids)
    {
        lock (_kept)
        {
            _disputed.ExceptWith(ids);
            foreach (var (key, partial) in _kept.Where(one => ids.Contains(one.Key.Id)).ToList())
            {
                _kept.Remove(key);
                partial.Dispose();
            }
        }
    }

    private (Guid, string) KeyOf(Guid id, string source) => (id, _disputed.Contains(id) ? source : "");
}
