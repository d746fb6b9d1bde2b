using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.EntityFrameworkCore;

namespace Settlement;

public sealed record CopyState(int Id, string? Position = null, bool IsConsistent = false);

/// <summary>A copy of the payments in a company's own database. It is complete while its state is consistent.</summary>
public sealed class Reports(IConfiguration settings) : DbContext, ISubscriber
{
    public DbSet<Payment> Payments => Set<Payment>();
    public DbSet<CopyState> State => Set<CopyState>();

    public async Task<string?> LoadPositionAsync(CancellationToken cancellationToken)
    {
        await Database.EnsureCreatedAsync(cancellationToken);
        return (await State.SingleAsync(cancellationToken)).Position;
    }

    public async Task ApplyAsync(CopyUpdate update, CancellationToken cancellationToken)
    {
        var rows = update.RowsOf<Guid, Payment>("payments");
        var hashes = rows.Select(row => row.Hash).ToList();
        var changed = Payments.Where(payment => hashes.Contains(EF.Property<string>(payment, "RowKey")));
        await using var transaction = await Database.BeginTransactionAsync(cancellationToken);
        await (update.IsReset ? Payments : changed).ExecuteDeleteAsync(cancellationToken);
        foreach (var (hash, _, payment) in rows.Where(row => row.Row is not null))
            Entry(payment!).Property("RowKey").CurrentValue = hash;
        AddRange(rows.Select(row => row.Row).OfType<Payment>());
        Update(new CopyState(Id: 1, update.Position, update.IsConsistent));
        await SaveChangesAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
        optionsBuilder.UseSqlite(settings.GetConnectionString("Reports") ?? "Data Source=reports.db");

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<CopyState>().HasData(new CopyState(Id: 1));
        modelBuilder.Entity<Payment>().Property<string>("RowKey").HasMaxLength(64);
        modelBuilder.Entity<Payment>().HasKey("RowKey");
    }
}
