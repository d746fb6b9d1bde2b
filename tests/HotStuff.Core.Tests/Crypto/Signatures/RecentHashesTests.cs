namespace HotStuff.Crypto.Tests;

public sealed class RecentHashesTests
{
    [Fact]
    public void The_hashes_of_the_last_sixteen_statements_are_cached()
    {
        var hashed = new List<byte>();
        var recent = new RecentHashes(statement =>
        {
            hashed.Add(statement[0]);
            return HashedMessage.Of(statement);
        });

        for (byte i = 0; i < 16; i++)
            Assert.Equal(HashedMessage.Of([i]), recent.Of([i]));
        Assert.Equal(HashedMessage.Of([0]), recent.Of([0]));
        Assert.Equal(16, hashed.Count);

        recent.Of([16]);
        recent.Of([0]);
        Assert.Equal([16, 0], hashed.Skip(16));
    }
}
