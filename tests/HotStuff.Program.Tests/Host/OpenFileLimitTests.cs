namespace HotStuff.Host.Tests;

public sealed class OpenFileLimitTests
{
    [Theory]
    [InlineData("256", true)]
    [InlineData("1024", false)]
    [InlineData("unlimited", false)]
    public void Only_a_low_limit_on_open_files_gets_a_warning(string limit, bool warns) => Assert.Equal(
        warns, OpenFileLimit.WarningOf(["Max processes   10   10   processes", $"Max open files   {limit}   {limit}   files"]) is not null);
}
