using System.Numerics;

namespace HotStuff.Simulation;

/// <summary>
/// The simulator's random generator: xoshiro256** (Blackman and Vigna, "Scrambled linear pseudorandom number generators", 2018), seeded by
/// SplitMix64. Integer arithmetic makes it reproducible across machines and runtimes.
/// </summary>
internal sealed class Dice
{
    private ulong _a;
    private ulong _b;
    private ulong _c;
    private ulong _d;

    /// <summary>Creates a generator from any seed.</summary>
    public Dice(ulong seed)
    {
        _a = SplitMix(ref seed);
        _b = SplitMix(ref seed);
        _c = SplitMix(ref seed);
        _d = SplitMix(ref seed);
    }

    /// <summary>64 bits.</summary>
    public ulong Next()
    {
        var result = BitOperations.RotateLeft(_b * 5, 7) * 9;
        var t = _b << 17;
        _c ^= _a;
        _d ^= _b;
        _b ^= _c;
        _a ^= _d;
        _c ^= t;
        _d = BitOperations.RotateLeft(_d, 45);
        return result;
    }

    /// <summary>Derives an independent generator.</summary>
    public Dice Fork() => new(Next());

    /// <summary>A non-negative number below the positive <paramref name="bound"/>.</summary>
    public int Below(int bound) => (int)(((Next() >> 32) * (ulong)bound) >> 32);

    /// <summary>A number within inclusive bounds.</summary>
    public int Between(int low, int high) => low + Below(high - low + 1);

    /// <summary>Whole microseconds within inclusive bounds.</summary>
    public TimeSpan Between(TimeSpan low, TimeSpan high)
    {
        var choices = ((high - low).Ticks / TimeSpan.TicksPerMicrosecond) + 1;
        return low + TimeSpan.FromMicroseconds((long)Math.BigMul(Next() >> 32 << 32, (ulong)choices, out _));
    }

    /// <summary>True in <paramref name="perMille"/> of 1000 cases.</summary>
    public bool Chance(int perMille) => Below(1000) < perMille;

    /// <summary>A random item.</summary>
    public T Pick<T>(IReadOnlyList<T> items) => items[Below(items.Count)];

    /// <summary>Distinct numbers below <paramref name="count"/>, in random order.</summary>
    public IReadOnlyList<int> Some(int howMany, int count)
    {
        var all = new int[count];
        for (var i = 0; i < count; i++)
            all[i] = i;
        for (var i = 0; i < howMany; i++)
        {
            var other = Between(i, count - 1);
            (all[i], all[other]) = (all[other], all[i]);
        }

        return all[..howMany];
    }

    private static ulong SplitMix(ref ulong state)
    {
        state += 0x9E3779B97F4A7C15;
        return Mix(state);
    }

    /// <summary>SplitMix64's finalizer: every output bit depends on every input bit.</summary>
    internal static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
