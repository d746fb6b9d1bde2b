using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>Bounded, thread-safe cache by signer set. In steady state, the same quorums recur.</summary>
[SkipLocalsInit]
internal sealed class SignerSetCache<T>(Func<ReadOnlySpan<int>, T> compute)
{
    private const int Capacity = 256;

    private readonly ConcurrentDictionary<SignerSet, T> _known = new();

    /// <summary>
    /// The cached value for a signer set, computed on first use. The participants must be distinct, from 1 to 256, and in ascending order.
    /// </summary>
    public T Of(ReadOnlySpan<int> participants)
    {
        var set = new SignerSet(participants);
        if (_known.TryGetValue(set, out var value))
            return value;

        // Overflow is rare, so clearing is as good as selective eviction.
        if (_known.Count >= Capacity)
            _known.Clear();
        value = compute(participants);
        _known[set] = value;
        return value;
    }

    /// <summary>A bit for each participant.</summary>
    private readonly record struct SignerSet
    {
        private readonly UInt128 _low;
        private readonly UInt128 _high;

        public SignerSet(ReadOnlySpan<int> participants)
        {
            foreach (var participant in participants)
            {
                if (participant <= 128)
                    _low |= UInt128.One << (participant - 1);
                else
                    _high |= UInt128.One << (participant - 129);
            }
        }
    }
}
