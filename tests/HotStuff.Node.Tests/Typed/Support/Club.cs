using System.Collections.Immutable;

namespace HotStuff.Typed.Tests;

public sealed record Fellow(string? Mail, int Fee = 1, [Since(2)] ImmutableArray<string> Tags = default, [Since(2)] decimal Rate = 0.19m);

public sealed record Enroll(int First, int Count, string? Mail = null, int Seconds = 0) : ICommand<int>;

public sealed record Expel(int Id) : ICommand<bool>;

public sealed record RaiseFee(int Id) : ICommand<Fellow>;

public sealed record CountTags(int Id) : ICommand<int>;

public sealed record FindMail(string? Mail) : IQuery<int>;

public sealed record SumFees : IQuery<int>;

/// <summary>A service whose version 2 adds a list and two indexes. It uses only the API of 0.3.0.</summary>
public class Club : TypedStateMachine
{
    private static readonly TableIndex<string?, Fellow> Mail = new("mail", fellow => fellow.Mail, unique: true, since: 2);
    private static readonly TableIndex<bool, Fellow> Untagged = new("untagged", fellow => fellow.Tags.IsDefault, since: 2);

    public override int LatestVersion => 2;

    protected Table<int, Fellow> Fellows { get; } = new("fellows", Mail, Untagged);

    /// <summary>Returns the version in force.</summary>
    public int Apply(Enroll enroll)
    {
        if (enroll.Seconds > 0)
            Schedule(Now.AddSeconds(enroll.Seconds), enroll with { Seconds = 0 });
        for (var id = enroll.First; enroll.Seconds == 0 && id < enroll.First + enroll.Count; id++)
            Fellows[id] = new Fellow(enroll.Mail ?? $"m{id}");
        return Version;
    }

    public bool Apply(Expel expel) => Fellows.Remove(expel.Id);

    public Fellow Apply(RaiseFee raise) => Fellows[raise.Id] = Fellows[raise.Id] with { Fee = 2 };

    public int Apply(CountTags count) => Fellows[count.Id].Tags.Length;

    public int Query(FindMail find) => Fellows.By(Mail).EqualTo(find.Mail).Count();

    public int Query(SumFees sum) => Fellows.Values.Sum(fellow => fellow.Fee);
}
