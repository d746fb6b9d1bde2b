using System.Runtime.CompilerServices;

namespace HotStuff.Typed.Tests;

/// <summary>Draws keys of any type, and orders them as the manual says, without the library's encoding.</summary>
internal static class ModelKeys
{
    public static readonly Comparer<object> KeyOrder = Comparer<object>.Create(Compare);

    // Few values, so that keys meet. They lie where an encoding changes its length, its sign or a carry.
    private static readonly ILookup<Type, object> Values = new object[]
    {
        "", "\0", "a", "a\0", "ab", "B", "\u007f", "é", "\uffff", "\U00010000", "\U0010ffff", new string('a', 90),
        false, true, '\0', 'a', '\ud7ff', char.MaxValue, byte.MinValue, byte.MaxValue, sbyte.MinValue, (sbyte)-1, sbyte.MaxValue,
        short.MinValue, short.MaxValue, ushort.MinValue, ushort.MaxValue, 0U, 1U << 31, uint.MaxValue,
        int.MinValue, -1, 0, 255, 256, int.MaxValue, long.MinValue, -256L, -1L, 0L, 1L, 255L, 256L, long.MaxValue - 1, long.MaxValue,
        Level.High, Level.Low, Level.None, DateOnly.MinValue, new DateOnly(2030, 1, 31), new DateOnly(2030, 2, 1), DateOnly.MaxValue,
        Guid.Empty, Guid.AllBitsSet, new Guid(1, 0, 0, new byte[8]), new Guid(256, 0, 0, new byte[8]), new Guid(-1, 1, 0, new byte[8]),
        DateTimeOffset.MinValue, DateTimeOffset.MaxValue, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(2)),
        DateTimeOffset.UnixEpoch.AddTicks(1).ToOffset(TimeSpan.FromHours(-2)),
    }.ToLookup(value => value.GetType());

    public enum Level : long { High = long.MaxValue, Low = -1, None = 0 }

    public static object Draw(Type type, Random random) => Values.Contains(type)
        ? Values[type].ElementAt(random.Next(Values[type].Count()))
        : Activator.CreateInstance(type, [.. type.GetConstructors()[0].GetParameters().Select(part => Draw(part.ParameterType, random))])!;

    /// <summary>The parts of a tuple or record; none for other keys.</summary>
    public static object[] PartsOf(object key) =>
        key is ITuple tuple ? [.. Enumerable.Range(0, tuple.Length).Select(i => tuple[i]!)]
        : Values.Contains(key.GetType()) ? []
        : [.. key.GetType().GetProperties().Select(part => part.GetValue(key)!)];

    private static int Compare(object a, object b) =>
        a is string text ? text.EnumerateRunes().ToArray().AsSpan().SequenceCompareTo(((string)b).EnumerateRunes().ToArray())
        : PartsOf(a) is [_, ..] parts ? parts.Zip(PartsOf(b), Compare).FirstOrDefault(order => order != 0)
        : ((IComparable)a).CompareTo(b);
}
