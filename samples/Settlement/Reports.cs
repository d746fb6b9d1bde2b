using System.Security.Cryptography;
using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Settlement;

/// <summary>How far the copy has come. Reports are complete only while it is consistent.</summary>
public sealed record CopyState(int Id, string? Position = null, bool IsConsistent = false);

/// <summary>Other members choose the values in the rows, and one that the database rejects would stop the copy for good.</summary>
public sealed class ReportDb(DbContextOptions<ReportDb> options) : DbContext(options)
{
    public DbSet<Payment> Payments => Set<Payment>();

    public DbSet<CopyState> State => Set<CopyState>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<CopyState>().HasData(new CopyState(Id: 1));
        // A hash of the row's key fits every index, and no collation takes two keys for equal.
        modelBuilder.Entity<Payment>().Property<string>("RowKey").HasMaxLength(64);
        modelBuilder.Entity<Payment>().HasKey("RowKey");
    }

    // PostgreSQL rejects the character U+0000, and times that are not in UTC.
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
    {
        configurationBuilder.Properties<string>().HaveConversion<StorableText>();
        configurationBuilder.Properties<DateTimeOffset>().HaveConversion<UtcTime>();
    }

    private sealed class StorableText() : ValueConverter<string, string>(text => text.Replace('\0', '\uFFFD'), text => text);

    private sealed class UtcTime() : ValueConverter<DateTimeOffset, DateTimeOffset>(time => time.ToUniversalTime(), time => time);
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

            var keys = new List<string>();
            foreach (var row in update.Rows)
            {
                if (!row.Is<Guid, Payment>("payments", out _, out var payment))
                    continue;
                keys.Add(Convert.ToHexString(SHA256.HashData(row.Key.Span)));
                if (payment is null)
                    continue;
                var entry = db.Entry(payment);
                entry.Property("RowKey").CurrentValue = keys[^1];
                entry.State = EntityState.Added;
            }

            await db.Payments.Where(payment => keys.Contains(EF.Property<string>(payment, "RowKey"))).ExecuteDeleteAsync(stopping);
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
