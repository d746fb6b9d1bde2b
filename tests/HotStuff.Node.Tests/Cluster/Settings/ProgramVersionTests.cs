namespace HotStuff.Cluster.Tests.Settings;

public sealed class ProgramVersionTests
{
    [Theory]
    [InlineData("0.2.0-alpha.0.7+1a2b3c4d5e6f7a8b9c0d1a2b3c4d5e6f7a8b9c0d", "0.2.0-alpha.0.7+1a2b3c4", "0.2.0+1a2b3c4")]
    [InlineData("1.0.0+1a2b3c4d5e6f7a8b9c0d1a2b3c4d5e6f7a8b9c0d", "1.0.0+1a2b3c4", "1.0.0+1a2b3c4")]
    [InlineData("1.0.0+ci.12.1a2b3c4d5e6f7a8b9c0d1a2b3c4d5e6f7a8b9c0d", "1.0.0+ci.12.1a2b3c4", "1.0.0+ci-12-1a2b3c4")]
    [InlineData("1.0.0-rc.1", "1.0.0-rc.1", "1.0.0")]
    [InlineData("1.0.0", "1.0.0", "1.0.0")]
    public void Two_builds_of_one_version_are_distinguished_by_their_commits(string whole, string shown, string ofMember)
    {
        Assert.Equal(shown, ProgramVersion.Shorten(whole));
        Assert.Equal(ofMember, ProgramVersion.WithoutPrerelease(shown));
        Assert.Equal(ofMember, Akka.Util.AppVersion.Create(ofMember).Version);
    }
}
