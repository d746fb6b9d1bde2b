using HotStuff.Client;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Settlement;

namespace HotStuff.Samples.Tests;

[Trait("Run", "long")]
public sealed class SettlementReportTests
{
    [Fact]
    public async Task The_copy_survives_a_crash_in_a_transaction_and_follows_deletions_and_a_restore()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        var options = new DbContextOptionsBuilder<ReportDb>().UseSqlite(connection).Options;
        await using var reader = new ReportDb(options);
        await reader.Database.EnsureCreatedAsync();
        var (chain, payments) = await PayAsync(1200);

        await CopyAsync(updates: 2, commitsLast: false);
        Assert.False((await reader.State.AsNoTracking().SingleAsync()).IsConsistent);
        Assert.InRange(await reader.Payments.CountAsync(), 1, payments.Count - 1);

        var copied = await reader.Payments.FirstAsync();
        payments.Remove(await new TypedClient(chain.As("alpha")).SendAsync(new DeletePayment(copied.Id)));
        await CopyAsync(updates: 2);
        await AssertCompleteAsync();

        (chain, payments) = await PayAsync(2);
        await CopyAsync(updates: 1);
        await AssertCompleteAsync();

        async Task CopyAsync(int updates, bool commitsLast = true)
        {
            await using var db = new ReportDb(new DbContextOptionsBuilder<ReportDb>(options).AddInterceptors(new Crash(updates, commitsLast)).Options);
            await Assert.ThrowsAsync<IOException>(() => Reports.CopyAsync(new(chain.As("gamma", "reports")), db, CancellationToken.None).Soon());
        }

        async Task AssertCompleteAsync()
        {
            Assert.True((await reader.State.AsNoTracking().SingleAsync()).IsConsistent);
            Assert.Equal(payments, await reader.Payments.AsNoTracking().ToHashSetAsync());
        }
    }

    [Fact]
    public async Task The_database_gets_no_text_or_time_that_PostgreSQL_rejects()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var db = new ReportDb(new DbContextOptionsBuilder<ReportDb>().UseSqlite(connection).Options);
        await db.Database.EnsureCreatedAsync();
        var noon = new DateTimeOffset(2027, 1, 4, 12, 0, 0, TimeSpan.FromHours(1));
        var entry = db.Entry(new Payment(Guid.Empty, noon, "al\0pha", "beta", 1));
        entry.Property("RowKey").CurrentValue = "key";
        entry.State = EntityState.Added;

        await db.SaveChangesAsync();

        var stored = await db.Payments.AsNoTracking().SingleAsync();
        Assert.Equal(("al\uFFFDpha", noon, TimeSpan.Zero), (stored.Payer, stored.Time, stored.Time.Offset));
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

    private sealed class Crash(int updates, bool commitsLast) : DbTransactionInterceptor
    {
        private int _count;

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            System.Data.Common.DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
        {
            if (++_count < updates)
                return result;
            if (commitsLast)
                await transaction.CommitAsync(cancellationToken);
            throw new IOException("the subscriber has crashed");
        }
    }
}
