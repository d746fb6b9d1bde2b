using System.Numerics;
using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>A 32-byte set of committee positions.</summary>
internal struct ReplicaSet
{
    private Words _words;

    public readonly int Count
    {
        get
        {
            var count = 0;
            foreach (var word in (ReadOnlySpan<ulong>)_words)
                count += BitOperations.PopCount(word);
            return count;
        }
    }

    public readonly bool Contains(int position) => (_words[position >> 6] & Bit(position)) != 0;

    public void Add(int position) => _words[position >> 6] |= Bit(position);

    public void Remove(int position) => _words[position >> 6] &= ~Bit(position);

    private static ulong Bit(int position) => 1UL << (position & 63);

    [InlineArray(Committee.MaxSize / 64)]
    private struct Words
    {
        private ulong _first;
    }
}
