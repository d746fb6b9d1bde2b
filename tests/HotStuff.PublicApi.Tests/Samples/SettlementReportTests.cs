using HotStuff.Client;
using HotStuff.Hosting;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Settlement;

namespace HotStuff.Samples.Tests;

[Trait("Run", "long")]
public sealed class SettlementReportTests
{
    [Fact]
    public async Task The_copy_resumes_after_a_failed_transaction_and_follows_deletions_and_a_restore()
    {
        using var directory = new TemporaryDirectory();
        var (chain, payments) = await PayAsync(1200);
        await using var host = Build(directory, chain);
        await using var reader = new Reports(host.Configuration);
        await reader.Database.EnsureCreatedAsync();
        // The transaction that would complete the listing fails.
        await reader.Database.ExecuteSqlAsync(
            $"CREATE TRIGGER Crash BEFORE UPDATE ON State WHEN NEW.IsConsistent BEGIN SELECT RAISE(ABORT, 'crash'); END");

        await host.StartAsync();
        await Eventually.Holds(async () => (await HealthAsync()).Entries.Values
            .Any(entry => entry.Description == "Reports: it has failed with DbUpdateException: see the log"));
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync()).Status);
        Assert.InRange(await reader.Payments.CountAsync(), 1, payments.Count);

        var copied = await reader.Payments.FirstAsync();
        payments.Remove(await new TypedClient(chain.As("alpha")).SendAsync(new DeletePayment(copied.Id)));
        await reader.Database.ExecuteSqlAsync($"DROP TRIGGER Crash");
        await WhenCompleteAsync();
        await Eventually.Holds(async () => (await HealthAsync()).Status == HealthStatus.Healthy);
        await host.StopAsync();

        (chain, payments) = await PayAsync(2);
        await using var restored = Build(directory, chain);
        await restored.StartAsync();
        await WhenCompleteAsync();
        await restored.StopAsync();

        Task<HealthReport> HealthAsync() => host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Task WhenCompleteAsync() => Eventually.Holds(async () => (await reader.State.AsNoTracking().SingleAsync()).IsConsistent
            && payments.SetEquals(await reader.Payments.AsNoTracking().ToListAsync()));
    }

    private static WebApplication Build(TemporaryDirectory directory, InMemoryClient chain)
    {
        var builder = WebApplication.CreateSlimBuilder([$"--ConnectionStrings:Reports=Data Source={directory.File("reports.db")};Pooling=false"]);
        builder.Logging.ClearProviders();
        builder.Services.AddTypedClient().AddSubscriber<Reports>().AddHealthChecks();
        builder.WebHost.UseTestServer().UseTestChain(chain.As("gamma", "reports"));
        return builder.Build();
    }

    private static async Task<(InMemoryClient Chain, HashSet<Payment> Payments)> PayAsync(int count)
    {
        var chain = new InMemoryClient(new Settlement.Ledger()) { Version = 3 };
        var (alpha, payments) = (new TypedClient(chain.As("alpha")), new HashSet<Payment>());
        await new TypedClient(chain.As("beta")).SendAsync(new SetLimit("alpha", count));
        while (payments.Count < count)
            payments.Add(await alpha.SendAsync(new Pay("beta", 1)));
        return (chain, payments);
    }
}
