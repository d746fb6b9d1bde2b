using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>A moment at which a replica writes to its disk.</summary>
internal enum PersistencePoint
{
    BeforePersist,
    AfterPersist,
    BeforeCommit,
    AfterCommit,
    BeforePut,
}

/// <summary>A crash point: the n-th time since its start, counted from 1, that a replica reaches a persistence point.</summary>
internal sealed record DeathPoint(PersistencePoint Point, int Number)
{
    public static IReadOnlyList<string> Names { get; } = [.. Enum.GetValues<PersistencePoint>().Select(NameOf)];

    /// <summary>Parses the format of <see cref="ToString"/>; null if invalid.</summary>
    public static DeathPoint? TryParse(string text)
    {
        var parts = text.Split(':');
        var point = Names.ToList().IndexOf(parts[0]);
        return parts.Length == 2 && point >= 0
            && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? new DeathPoint((PersistencePoint)point, number)
            : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{NameOf(Point)}:{Number}");

    private static string NameOf(PersistencePoint point) => point switch
    {
        PersistencePoint.BeforePersist => "before-persist",
        PersistencePoint.AfterPersist => "after-persist",
        PersistencePoint.BeforeCommit => "before-commit",
        PersistencePoint.AfterCommit => "after-commit",
        _ => "before-put",
    };
}
