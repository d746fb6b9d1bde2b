using HotStuff.Simulation;

namespace HotStuff.Benchmarks.Tests;

public sealed class DiskFaultsTests : IDisposable
{
    private const int Length = 10_000;

    private readonly TemporaryDirectory _directory = new();

    public DiskFaultsTests()
    {
        File.WriteAllBytes(_directory.File("000099.log"), new byte[Length]);
        File.WriteAllBytes(_directory.File("000100.log"), new byte[Length]);
        File.WriteAllBytes(_directory.File("000101.log"), []);
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Bit_flips_hit_the_tail_of_the_newest_non_empty_log()
    {
        for (var seed = 0UL; seed < 50; seed++)
        {
            File.WriteAllBytes(_directory.File("000100.log"), new byte[Length]);

            Assert.EndsWith("of 10000 bytes of 000100.log flipped", DiskFaults.Do(_directory.Path, DiskDamage.FlipLogTail, new Dice(seed)), StringComparison.Ordinal);

            var bytes = File.ReadAllBytes(_directory.File("000100.log"));
            Assert.Equal(Length, bytes.Length);
            Assert.InRange(Array.FindIndex(bytes, b => b != 0), Length - 4096, Length - 1);
        }

        Assert.All(File.ReadAllBytes(_directory.File("000099.log")), b => Assert.Equal(0, b));
    }

    [Fact]
    public void A_cut_truncates_the_log_by_at_most_its_length()
    {
        File.WriteAllBytes(_directory.File("000100.log"), new byte[3]);

        Assert.EndsWith("cut off 000100.log", DiskFaults.Do(_directory.Path, DiskDamage.CutLogTail, new Dice(5)), StringComparison.Ordinal);

        Assert.InRange(new FileInfo(_directory.File("000100.log")).Length, 0, 2);
    }

    [Fact]
    public void Bit_flips_hit_a_snapshot_if_there_is_one()
    {
        Assert.Null(DiskFaults.Do(_directory.Path, DiskDamage.FlipSnapshot, new Dice(1)));
        Directory.CreateDirectory(_directory.File("snapshots"));
        File.WriteAllBytes(_directory.File("snapshots/16.data"), new byte[Length]);

        DiskFaults.Do(_directory.Path, DiskDamage.FlipSnapshot, new Dice(1));

        Assert.Contains(File.ReadAllBytes(_directory.File("snapshots/16.data")), b => b != 0);
    }
}
