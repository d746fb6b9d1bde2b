using System.Collections.Concurrent;

namespace HotStuff.PrivateValues;

/// <summary>One member's private values: its files, its connections, and its view of the chain. Thread-safe.</summary>
internal sealed class Holder
{
    private readonly ConcurrentDictionary<string, Lazy<Shelf>> _shelves = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Lazy<Holding>> _holdings = new(StringComparer.Ordinal);
    private readonly IValueFiles _files;
    private volatile string? _self;

    public Holder(IHotStuffClient client, IValueFiles files, IValueNetwork network)
    {
        (Chain, _files, Network) = (new ValueChain(client), files, network);
        Downloader = new Downloader(network, Time);
        (files as MirroredFiles)?.Missed = folder => _holdings.GetValueOrDefault(folder)?.Value.CheckWithin(TimeSpan.Zero);
    }

    /// <summary>A test replaces it after it has replaced the member's authority.</summary>
    public ValueChain Chain { get; set; }

    public IValueNetwork Network { get; }

    public Downloader Downloader { get; }

    public TimeProvider Time { get; } = TimeProvider.System;

    /// <summary>All folders, including those of another member as which this host has run.</summary>
    public IEnumerable<Shelf> Shelves => _files.Folders().Select(ShelfOf);

    public async Task<Overview> ReadOverviewAsync(CancellationToken cancellation)
    {
        var overview = await Chain.ReadAsync(new GetPrivatePeers(), cancellation);
        _self = overview.Self;
        return overview;
    }

    public async ValueTask<string> SelfAsync(CancellationToken cancellation) => _self ?? (await ReadOverviewAsync(cancellation)).Self;

    /// <summary>The senders that have a folder.</summary>
    public IEnumerable<string> StoredSenders(string self) => _files.Folders()
        .Where(folder => folder.StartsWith(FolderOf(self, ""), StringComparison.Ordinal))
        .Select(folder => folder[FolderOf(self, "").Length..])
        .Where(Ids.IsMember);

    public async ValueTask<Holding> HoldingOfAsync(string sender, CancellationToken cancellation)
    {
        var self = await SelfAsync(cancellation);
        return _holdings.GetOrAdd(FolderOf(self, sender), folder => new(() => new Holding(this, self, sender, ShelfOf(folder)))).Value;
    }

    // With a grant of the wrong member, a host would otherwise delete all values as not its own.
    private static string FolderOf(string self, string sender) => $"{self[..16]}-from-{sender}";

    private Shelf ShelfOf(string folder) => _shelves.GetOrAdd(folder, _ => new(() => new Shelf(_files, folder))).Value;
}
