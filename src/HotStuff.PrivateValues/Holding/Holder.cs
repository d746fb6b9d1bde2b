using System.Collections.Concurrent;

namespace HotStuff.PrivateValues;

/// <summary>One member's private values: its files, its connections, and its view of the chain. Thread-safe.</summary>
internal sealed class Holder
{
    private readonly ConcurrentDictionary<string, Lazy<Shelf>> _shelves = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Lazy<Holding>> _holdings = new(StringComparer.Ordinal);
    private readonly IValueFiles _files;
    private volatile string? _self;
    private volatile HostRole _role;

    public Holder(IHotStuffClient client, IValueFiles files, IValueNetwork network, MemberHosts? hosts = null, HostRuntime? runtime = null)
    {
        (Chain, _files, Network) = (new ValueChain(client), files, network);
        (Hosts, Runtime) = (hosts ?? MemberHosts.Alone, runtime ?? Chain.Capabilities.Runtime);
        Downloader = new Downloader(this);
        (files as MirroredFiles)?.Missed = folder => _holdings.GetValueOrDefault(folder)?.Value.CheckWithin(TimeSpan.Zero);
    }

    /// <summary>A test replaces it after it has replaced the member's authority.</summary>
    public ValueChain Chain { get; set; }

    public IValueNetwork Network { get; }

    public Downloader Downloader { get; }

    public HostRuntime Runtime { get; }

    public TimeProvider Time => Runtime.Time;

    public MemberHosts Hosts { get; }

    /// <summary>Null in a test's process, whose hosts trust each other.</summary>
    public HostGrants? Grants { get; init; }

    /// <summary>As of the last overview.</summary>
    public HostRole Role => _role;

    /// <summary>The member's other hosts, as of the last overview.</summary>
    public IReadOnlyList<Source> Siblings { get; private set; } = [];

    /// <summary>They get a hint for each value that is stored or removed.</summary>
    public ConcurrentDictionary<ValueNews, bool> Watchers { get; } = new();

    public IEnumerable<Holding> Holdings => _holdings.Values.Select(one => one.Value).OrderBy(one => one.Sender, StringComparer.Ordinal);

    /// <summary>All folders, including those of another member as which this host has run.</summary>
    public IEnumerable<Shelf> Shelves => _files.Folders().Select(ShelfOf);

    public async Task<Overview> ReadOverviewAsync(CancellationToken cancellation)
    {
        var overview = await Chain.ReadAsync(new GetPrivatePeers(), cancellation);
        Siblings = Hosts.SiblingsIn(overview);
        (_role, _self) = (Grants?.WhyUnfit is null ? Hosts.RoleIn(overview) : HostRole.Unfit, overview.Self);
        return overview;
    }

    /// <summary>A host that is not active must not store values that nobody can fetch, or speak for the active host's files.</summary>
    public async ValueTask RequireActiveAsync(CancellationToken cancellation)
    {
        if (_self is null || _role != HostRole.Active)
            await ReadOverviewAsync(cancellation);
        if (Grants?.WhyUnfit is { } unfit)
            throw Refusals.Of(PrivateValueProblem.ValueForbidden, unfit);
        if (_role is not HostRole.Active and var role)
        {
            var why = role == HostRole.Joining ? "is in no epoch yet" : "has left the chain";
            throw Refusals.Of(PrivateValueProblem.ValueUnavailable, $"this host's replica {why}: use the member's other host");
        }
    }

    public async ValueTask<string> SelfAsync(CancellationToken cancellation) => _self ?? (await ReadOverviewAsync(cancellation)).Self;

    /// <summary>The senders that have a folder.</summary>
    public IEnumerable<string> StoredSenders(string self) => SendersIn(_files, self);

    /// <summary>The senders whose values may be here at a start. Only the backup may have a folder, and it may be away.</summary>
    public IEnumerable<string> FirstSenders(Overview overview) =>
        StoredSenders(overview.Self).Concat(_files is MirroredFiles ? overview.Members.Select(member => member.Id) : []);

    /// <summary>Values that are set aside do not count, because no other host takes them.</summary>
    public bool HasValues(string self) => StoredSenders(self).Select(sender => HoldingOf(self, sender))
        .Any(holding => holding.Shelf.Entries.Any(entry => !holding.SetAside.Until.ContainsKey(entry.Id)));

    public Task<Stream> FetchAsync(Source source, FetchRequest request, CancellationToken cancellation) =>
        Network.FetchAsync(source, request with { Proof = Grants?.ProofFor(Network.Fingerprint) ?? [] }, cancellation);

    public static IEnumerable<string> SendersIn(IValueFiles files, string self) => files.Folders()
        .Where(folder => folder.StartsWith(FolderOf(self, ""), StringComparison.Ordinal))
        .Select(folder => folder[FolderOf(self, "").Length..])
        .Where(Ids.IsMember);

    public async ValueTask<Holding> HoldingOfAsync(string sender, CancellationToken cancellation) =>
        HoldingOf(await SelfAsync(cancellation), sender);

    // With a grant of the wrong member, a host would otherwise delete all values as not its own.
    public static string FolderOf(string self, string sender) => $"{self[..16]}-from-{sender}";

    public Shelf ShelfOf(string self, string sender) => ShelfOf(FolderOf(self, sender));

    private Holding HoldingOf(string self, string sender) =>
        _holdings.GetOrAdd(FolderOf(self, sender), _ => new(() => new Holding(this, self, sender))).Value;

    private Shelf ShelfOf(string folder) =>
        _shelves.GetOrAdd(folder, _ => new(() => new Shelf(_files, folder, Runtime, ids => Hint(folder, ids)))).Value;

    private void Hint(string folder, IEnumerable<Guid> ids)
    {
        foreach (var (news, _) in Watchers)
            news.Hint(folder[(folder.LastIndexOf('-') + 1)..], ids);
    }
}
