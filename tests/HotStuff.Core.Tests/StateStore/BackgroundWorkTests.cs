namespace HotStuff.StateStore.Tests;

public sealed class BackgroundWorkTests
{
    [Fact]
    public void A_checkpoint_pauses_three_times_as_long_as_it_works_but_only_while_commands_come()
    {
        var (time, rests) = (new ManualTime(), new List<double>());
        var pace = new CheckpointPace(time, rest => rests.Add(rest.TotalMilliseconds));
        Work(5);
        pace.NoteCommands();
        Work(1);
        Work(3);
        Work(500);
        Work(500);

        Assert.Equal([12, 150], rests);

        void Work(int milliseconds)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            pace.Step();
        }
    }

    [Fact]
    public void A_progress_entry_of_any_length_round_trips_after_a_longer_one()
    {
        const int Piece = 256 * 1024;
        using var directory = new TemporaryDirectory();
        using var database = new RocksDisk(directory.Path, cacheBytes: 8 * Piece).Open("live");
        Assert.Null(database.ReadProgress());
        foreach (var length in (int[])[(3 * Piece) + 1, 2 * Piece, Piece - 1, 1])
        {
            var progress = new byte[length];
            new Random(length).NextBytes(progress);
            using (var batch = database.Begin([progress.AsMemory(0, length / 5), progress.AsMemory(length / 5)]))
                batch.Commit();

            Assert.Equal(progress, database.ReadProgress());
        }

        Assert.Equal(0, database.Count);
    }
}
