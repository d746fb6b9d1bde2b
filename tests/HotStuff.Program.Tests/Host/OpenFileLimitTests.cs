namespace HotStuff.Host.Tests;

public sealed class OpenFileLimitTests
{
    [Theory]
    [InlineData(256, true)]
    [InlineData(1024, false)]
    [InlineData(int.MaxValue, false)]
    public void Only_a_low_limit_on_open_files_gets_a_warning(int limit, bool warns) =>
        Assert.Equal(warns, OpenFileLimit.WarningOf(limit) is not null);

    [PlatformFact(Needs.Linux)]
    public void The_limit_is_the_one_that_the_kernel_reports() =>
        Assert.Matches($"Max open files +{OpenFileLimit.Current} ", File.ReadAllText("/proc/self/limits"));
}
