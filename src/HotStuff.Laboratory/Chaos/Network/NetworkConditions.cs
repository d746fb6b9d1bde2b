using System.Collections.Immutable;

namespace HotStuff.Laboratory;

/// <summary>A partition, a packet delay and a loss probability (0 to 1).</summary>
/// <remarks>Ports in <paramref name="Side"/> and <paramref name="Others"/> cannot reach each other. Unlisted ports reach all.</remarks>
internal sealed record NetworkConditions(ImmutableHashSet<int> Side, ImmutableHashSet<int> Others, TimeSpan Delay, double Loss)
{
    public static NetworkConditions Fine { get; } = new([], [], TimeSpan.Zero, 0);

    /// <summary>Separates one side from the remaining <paramref name="ports"/>.</summary>
    public static NetworkConditions Cut(IEnumerable<int> side, IEnumerable<int> ports)
    {
        ImmutableHashSet<int> one = [.. side];
        return Fine with { Side = one, Others = [.. ports.Where(port => !one.Contains(port))] };
    }

    public bool Reaches(int from, int to) => !(Side.Contains(from) && Others.Contains(to)) && !(Others.Contains(from) && Side.Contains(to));
}
