using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using HotStuff.Persistence;

namespace Sharding;

/// <summary>Moves the stopped bank from a database to the chain, or back. README.md shows how to run it.</summary>
public static class MoveCommand
{
    public static async Task<int> RunAsync(string direction, string genesis, Database? database, long? offset)
    {
        if (database is null || direction is not ("in" or "out"))
        {
            Console.Error.WriteLine("usage: --move in|out, with --sqlite CONNECTION-STRING or --postgres CONNECTION-STRING");
            return 2;
        }

        var mover = Host.CreateEmptyApplicationBuilder(settings: null);
        mover.Services.AddAkka("bank", akka => akka.WithBothStores(genesis, database));
        using var host = mover.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var move = direction == "in"
            ? ImportAsync(system, database, offset)
            : MoveOut.RunAsync(system, Database.Journal, Database.SnapshotStore);
        try
        {
            await move.WaitAsync(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
            return 0;
        }
        catch (Exception failure)
        {
            Console.Error.WriteLine($"the move is not complete: {failure.Message}");
            return 1;
        }
    }

    private static async Task ImportAsync(ActorSystem system, Database database, long? offset)
    {
        var result = await HotStuffImport.RunAsync(system, new ImportOptions
        {
            Journal = Database.Journal,
            SnapshotStore = Database.SnapshotStore,
            ReadJournal = Database.ReadJournal,
            PersistenceIds = database.PersistenceIds(),
            PersistenceIdsAreComplete = true,
            // This read journal reports the bank's tag with each event. Many others need its name here.
            Tags = [],
            Offsets = offset is { } old ? [new ProjectionOffset(DepositTagger.Tag, Offset.Sequence(old))] : [],
            Progress = Console.WriteLine,
        });
        Console.WriteLine(result);
        foreach (var position in result.Offsets)
            Console.WriteLine($"new offset: {position.Offset}");
    }
}
