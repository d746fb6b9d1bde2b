using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

public sealed class StorageQuotaTests
{
    [Fact]
    public async Task A_write_beyond_the_quota_fails_with_the_reason_and_leaves_no_parts_behind()
    {
        await using var app = new App(new InMemoryClient(new EventStore(), new() { StorageQuota = 300_000 }));

        Assert.StartsWith(
            "failed: the write would exceed this member's storage quota",
            await (await app.RecoverAsync("a")).PersistAsync(new string('x', 1_000_000)));
        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync(new string('x', 250_000)));
    }
}
