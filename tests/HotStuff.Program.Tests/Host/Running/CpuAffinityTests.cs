
namespace HotStuff.Host.Tests;

public class CpuAffinityTests
{
    [Theory]
    [InlineData(0b11, 4, "01 10 01 10")]
    [InlineData(0b1111_1111, 4, "11 1100 110000 11000000")]
    [InlineData(0b1011_0100, 2, "10100 10100000")]
    [InlineData(0b100, 3, "100 100 100")]
    [InlineData(0b11_1111, 4, "1 10 100 1000")]
    public void Replicas_get_equal_numbers_of_CPUs_with_as_little_sharing_as_possible(byte all, int replicas, string expected)
    {
        var shares = Enumerable.Range(0, replicas).Select(index => CpuAffinity.ShareOf([all, 0], index, replicas)).ToList();

        Assert.Equal(expected.Split(' ').Select(share => Convert.ToByte(share, 2)), shares.Select(share => share[0]));
        Assert.All(shares, share => Assert.Equal(0, share[1]));
    }

    [Theory]
    [InlineData(0b1, 1, 1)]
    [InlineData(0b1, 2, 2)]
    [InlineData(0b1111_1111, 32, 8)]
    [InlineData(0b1111_1111, 3, 3)]
    public void A_replica_sizes_its_threads_for_its_share_of_the_CPUs(byte share, int available, int expected) =>
        Assert.Equal(expected, CpuAffinity.ProcessorCountFor([share], available));

    [Theory]
    [InlineData(0b01, 1.23)]
    [InlineData(0b10, 4.56)]
    [InlineData(0b11, 5.79)]
    public void Only_the_work_of_programs_on_allowed_CPUs_counts_as_busy(byte allowed, double seconds)
    {
        string[] lines =
        [
            "cpu  1500 70 9 27000 21 0 24 27 0 0",
            "cpu0 100 20 3 9000 7 0 8 9 0 0",
            "cpu1 400 50 6 9000 7 0 8 9 0 0",
            "cpu10 1000 0 0 9000 7 0 8 9 0 0",
            "ctxt 12345",
        ];

        Assert.Equal(seconds, CpuAffinity.BusySeconds(lines, [allowed, 0]), precision: 6);
    }
}
