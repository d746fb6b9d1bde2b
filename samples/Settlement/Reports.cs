using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.EntityFrameworkCore;

namespace Settlement;

/// <summary>How far the copy has come. Reports are complete only while it is consistent.</summary>
public sealed record CopyState(int Id, string? Position = null, bool IsConsistent = false);

public sealed class ReportDb(DbContextOptions<ReportDb> options) : DbContext(options)
{
    public DbSet<Payment> Payments => Set<Payment>();

    public DbSet<CopyState> State => Set<CopyState>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<CopyState>().HasData(new CopyState(Id: 1));
}

/// <summary>Keeps a copy of the payments in a company's own database: see docs/build/copy.md.</summary>
public static class Reports
{
    public static async Task CopyAsync(TypedClient ledger, ReportDb db, CancellationToken stopping)
    {
        await db.Database.EnsureCreatedAsync(stopping);
        var state = await db.State.AsNoTracking().SingleAsync(stopping);
        await foreach (var update in ledger.CopyAsync(state.Position, stopping))
        {
            await using var transaction = await db.Database.BeginTransactionAsync(stopping);
            if (update.IsReset)
                await db.Payments.ExecuteDeleteAsync(stopping);

            var payments = new Dictionary<Guid, Payment?>();
            foreach (var row in update.Rows)
            {
                if (row.Is<Guid, Payment>("payments", out var id, out var payment))
                    payments[id] = payment;
            }

            await db.Payments.Where(payment => payments.Keys.Contains(payment.Id)).ExecuteDeleteAsync(stopping);
            db.Payments.AddRange(payments.Values.OfType<Payment>());
            db.Update(state with { Position = update.Position, IsConsistent = update.IsConsistent });
            await db.SaveChangesAsync(stopping);
            await transaction.CommitAsync(stopping);
            db.ChangeTracker.Clear();
        }
    }

    /// <summary>The copy has its own process and grant, so a failing database cannot stop the replica.</summary>
    public static async Task RunAsync(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
        builder.Services.AddTypedClient();
        var connection = builder.Configuration.GetConnectionString("Reports") ?? "Data Source=reports.db";
        await using var db = new ReportDb(new DbContextOptionsBuilder<ReportDb>().UseSqlite(connection).Options);
        using var host = builder.Build();
        await host.StartAsync();
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        try
        {
            await CopyAsync(host.Services.GetRequiredService<TypedClient>(), db, stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            await host.StopAsync(CancellationToken.None);
        }
    }
}
