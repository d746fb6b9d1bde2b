using System.Text.Json;

namespace HotStuff.Typed.Tests.Post;

public enum Speed
{
    Usual,
    [Since(3)]
    Express,
}

public sealed record Item(string Name, [Since(2)] int Quantity = 1);

public sealed record Parcel(Item[] Items, string? Note = null, [Since(2)] bool IsInsured = true)
{
    public int PerItem => 100 / Items.Length;
}

public sealed record Ship(Parcel Parcel, JsonElement? Papers = null, Speed Speed = Speed.Usual, string? User = null) : ICommand<Parcel>, IUserRequest;

[Since(2)]
public sealed record Recall : ICommand;

public sealed record Track(string Name, string? User = null) : IQuery<int>, IUserRequest;

public sealed class Parcels : TypedStateMachine
{
    private readonly Table<int, Parcel> _parcels = new("parcels");

    public override int LatestVersion => 3;

    public Parcel Apply(Ship ship)
    {
        Refuse(ship.Parcel.Note?.StartsWith("fragile", StringComparison.Ordinal) == true, Problem.Invalid);
        return _parcels[_parcels.Count] = ship.Parcel;
    }

    public void Apply(Recall recall) => _parcels.Remove(0);

    public int Query(Track track) => _parcels.Count;
}
