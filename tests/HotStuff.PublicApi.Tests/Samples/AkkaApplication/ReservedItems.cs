using HotStuff.Typed;

namespace HotStuff.Samples.Tests.AkkaApplication;

/// <summary>A read model whose total is wrong if a change is skipped or repeated.</summary>
internal sealed class ReservedItems(TypedClient client) : IReadModel
{
    public (int Total, string Position) Stored { get; set; } = (0, "0");

    public long? FailsOnceAt { get; set; }

    public int Rebuilds { get; private set; }

    public Task<ChangePosition> LoadPositionAsync() => Task.FromResult(ChangePosition.Parse(Stored.Position));

    public async Task<ChangePosition> ApplyAsync(Change change)
    {
        await Task.Yield();
        if (change.Number == FailsOnceAt)
        {
            FailsOnceAt = null;
            throw new IOException("the database is unavailable");
        }

        Stored = (Stored.Total + (change.Is<Reserve>(out var reserve) ? reserve.Items : 0), change.Position.ToString());
        return change.Position;
    }

    public async Task<ChangePosition> RebuildAsync()
    {
        var (total, position) = await client.ReadWithNumberAsync(new GetReserved());
        Stored = (total, position.ToString());
        Rebuilds++;
        return position;
    }
}
