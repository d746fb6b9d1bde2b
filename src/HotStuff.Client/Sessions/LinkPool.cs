using System.Collections.Immutable;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Keeps links to the validators of the client's current and upcoming epochs, and chooses recipients.</summary>
internal sealed class LinkPool : IAsyncDisposable
{
    // Latencies below this fraction of ResendAfter are jitter, and do not mark a gateway as slow.
    private const int JitterDivisor = 100;

    private readonly Lock _lock = new();
    private readonly ClientOptions _options;
    private readonly Func<Validator, IIdentityKeys, ReplicaLink> _connect;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<ReplicaLink, (CancellationTokenSource Ending, Task Running)> _running = [];
    private readonly List<Task> _ended = [];
    private readonly HashSet<ReplicaId> _suggestedBy = [];
    private readonly EpochLinks? _guides;
    private volatile EpochLinks _current;
    private volatile EpochLinks _latest;
    private ImmutableArray<ReplicaLink> _kept = [];
    private Dictionary<EndStatement, EpochLinks> _consulted = [];
    private long _malformed;
    private bool _isStarted;
    private uint _suggested;
    private int _last;

    /// <summary>
    /// Creates links to the genesis replicas and those of <paramref name="guide"/>, an untrusted later epoch. The client id is for Hello;
    /// null for signed sessions.
    /// </summary>
    public LinkPool(ClientOptions options, EpochConfiguration? guide, ClientId? client, ClusterConnection handler)
    {
        _options = options;
        _connect = (validator, keys) => new ReplicaLink(validator, options, client, keys, handler);
        _current = _latest = LinksTo(EpochConfiguration.Of(options.Genesis));
        KeepNeeded();
        if (guide is not null)
        {
            _guides = LinksTo(guide);
            KeepNeeded();
        }

        // Spread clients that start together over the replicas.
        var size = _current.Committee.Size;
        _last = options.Gateways == GatewayChoice.Sticky ? options.PreferredGateway
            : client is { } known ? (int)(known.Value % (UInt128)size)
            : _options.Runtime.RandomBelow(size);
    }

    /// <summary>Links of the client's epoch. Only their answers in that epoch count.</summary>
    public EpochLinks Current => _current;

    /// <summary>Links of the latest verified epoch. The client enters it next.</summary>
    public EpochLinks Latest => _latest;

    /// <summary>Links of the epoch file, until that epoch begins.</summary>
    public EpochLinks? Next => _guides is { } guides && guides.Epoch > _latest.Epoch ? guides : null;

    public ImmutableArray<ReplicaLink> Kept
    {
        get
        {
            lock (_lock)
                return _kept;
        }
    }

    public int Up => _current.All.Count(link => link.IsUp);

    /// <summary>A slow gateway is skipped for this multiple of its latency, so f of them stall a client less than half the time.</summary>
    public int SampleValidity => Math.Max(8, 2 * _current.Committee.MaxFaulty);

    public long Malformed
    {
        get
        {
            lock (_lock)
                return _malformed + _kept.Sum(link => link.Malformed);
        }
    }

    public string Problems =>
        string.Join("; ", Kept.Where(link => !link.IsUp).Select(link => $"{link.Replica} at {link.Address}: {link.Problem}"));

    public void Start()
    {
        lock (_lock)
        {
            _isStarted = true;
            KeepNeeded();
        }
    }

    public void Follow(EpochChain chain)
    {
        lock (_lock)
        {
            _latest = LinksTo(chain.Latest, chain.End?.Statement.Height ?? Height.Genesis);
            KeepNeeded();
        }
    }

    /// <summary>Keeps links to the validators of these chains' latest epochs, instead of those of the last call.</summary>
    public List<(EpochChain Chain, EpochLinks Links)> Consult(IEnumerable<EpochChain> chains)
    {
        lock (_lock)
        {
            var consulted = chains.DistinctBy(chain => chain.End!.Statement)
                .Select(chain => (Chain: chain, Links: _consulted.GetValueOrDefault(chain.End!.Statement) ?? LinksTo(chain.Latest)))
                .ToList();
            _consulted = consulted.ToDictionary(one => one.Chain.End!.Statement, one => one.Links);
            KeepNeeded();
            return consulted;
        }
    }

    /// <summary>A replica's entries in the genesis file, and in the current and upcoming epochs.</summary>
    public IEnumerable<Validator> ListingsOf(ReplicaId replica) =>
        new[] { _current, _latest, Next }.Select(epoch => epoch?.Configuration.Find(replica))
            .Append(_options.Genesis.Validators.ElementAtOrDefault(replica.Index)).OfType<Validator>();

    /// <summary>Enters a later epoch. Must not run concurrently with Send.</summary>
    public void Enter(EpochLinks next)
    {
        lock (_lock)
        {
            var last = _current.Committee.ValidatorAt(_last % _current.Committee.Size);
            _last = Math.Max(0, next.Committee.PositionOf(last));
            _current = next;
            _suggestedBy.Clear();
            KeepNeeded();
        }
    }

    /// <summary>
    /// Records a hint about the next proposer. The latest f+1 hints must agree, so that a faulty replica cannot attract all commands. Must
    /// not run concurrently with itself or Send.
    /// </summary>
    public void Suggest(ReplicaId from, uint? proposer)
    {
        if (proposer != _suggested)
            _suggestedBy.Clear();
        if (proposer is not { } named)
            return;
        _suggested = named;
        _suggestedBy.Add(from);
    }

    /// <summary>Sends a batch to up to <paramref name="copies"/> replicas. Returns the last recipient or null. Not thread-safe.</summary>
    /// <remarks>
    /// One copy goes to the next replica in rotation or, if requested and known, the next proposer. Several go to random replicas, since
    /// neighbours may fail together. Slow replicas are tried after the others, as are replicas in an earlier epoch, which accept no
    /// commands. <paramref name="avoid"/> comes last.
    /// </remarks>
    public ReplicaLink? Send(Func<ReplicaLink, bool> trySend, int copies, ReplicaLink? avoid, bool toProposer)
    {
        var (all, committee, now) = (_current.All, _current.Committee, _options.TimeProvider.GetTimestamp());
        var avoided = avoid is null ? -1 : _current.PositionOf(avoid);
        var proposer = toProposer && _suggestedBy.Count >= committee.OneHonest ? committee.PositionOf(WireValues.Replica(_suggested)) : -1;
        var next = proposer >= 0 ? proposer : _last + 1;
        var sticks = _options.Gateways == GatewayChoice.Sticky && avoid is null;
        var first = sticks ? _last : next;
        // A stall of the chain must not move a client away from its nearby gateway permanently. This is decided before sending, because
        // that gateway's reply to this very batch ends its period as a slow gateway.
        var keepsGateway = sticks && IsSlow(all[_last % all.Length], now);
        var (order, sent, last) = (copies > 1 ? Shuffled(all.Length) : null, 0, -1);
        for (var i = 0; i < 2 * all.Length && sent < copies; i++)
        {
            var position = order?[i % all.Length] ?? (first + i) % all.Length;
            var isLate = all[position].ClaimedEpoch < _current.Epoch || IsSlow(all[position], now);
            if (position == avoided || isLate != (i >= all.Length) || !trySend(all[position]))
                continue;
            sent++;
            last = position;
        }

        if (sent < copies && avoided >= 0 && trySend(all[avoided]))
            last = avoided;
        if (last < 0)
            return null;

        if (copies == 1 && !keepsGateway)
            _last = last;
        return all[last];
    }

    /// <summary>The gateways that <see cref="Send"/> tries last because of their latency. Not thread-safe.</summary>
    public List<ReplicaLink> SlowGateways(long now) => [.. _current.All.Where(link => IsSlow(link, now))];

    public async ValueTask DisposeAsync()
    {
        Task[] running;
        lock (_lock)
        {
            _isStarted = false;
            running = [.. _ended, .. _running.Values.Select(one => one.Running)];
        }

        await _options.Runtime.CancelAsync(_stop);
        await Task.WhenAll(running);
        _stop.Dispose();
    }

    /// <summary>Whether a gateway takes at least twice as long as all but f replicas.</summary>
    /// <remarks>
    /// So a gateway that drops, delays or rejects batches is skipped, even if it responds. At most f gateways count as slow. An honest
    /// gateway is used again as soon as its share of the load has made the others equally slow.
    /// </remarks>
    private bool IsSlow(ReplicaLink gateway, long now)
    {
        var latency = gateway.Latency.Current(now, gateway.RepliedAt);
        var tolerated = _options.Gateways == GatewayChoice.Sticky ? _options.ResendAfter : _options.ResendAfter / JitterDivisor;
        return _options.TimeProvider.GetElapsedTime(0, latency) >= tolerated
            && _current.All.Count(link => link.IsUp && 2 * link.Latency.Current(now, link.RepliedAt) > latency)
                <= _current.Committee.MaxFaulty;
    }

    private int[] Shuffled(int count) => [.. Enumerable.Range(0, count).OrderBy(_ => _options.Runtime.RandomBelow(int.MaxValue))];

    /// <summary>Reuses a link to the same key if it is up, whatever the epoch lists, or if its address is unchanged.</summary>
    private EpochLinks LinksTo(EpochConfiguration configuration, Height start = default)
    {
        return new EpochLinks(configuration, [.. configuration.Validators.Select(LinkTo)], start);

        ReplicaLink LinkTo(Validator described)
        {
            var expected = _options.Genesis.Moves.Apply(described);
            return _kept.FirstOrDefault(link => link.IsTo(expected) && (link.IsUp || link.Target.Address == expected.Address))
                ?? _connect(expected, configuration.Identities);
        }
    }

    private void KeepNeeded()
    {
        var needed = _current.All.Union(_latest.All).Union(_consulted.Values.SelectMany(epoch => epoch.All));
        if (Next is { } next)
            needed = needed.Union(next.All);
        var before = _kept;
        _kept = [.. needed];
        if (!_isStarted)
            return;

        foreach (var link in before.Except(_kept))
        {
            if (!_running.Remove(link, out var old))
                continue;
            _malformed += link.Malformed;
            _ended.RemoveAll(task => task.IsCompleted);
            _ended.Add(old.Running);
            _ = _options.Runtime.CancelAsync(old.Ending);
        }

        foreach (var link in _kept.Where(link => !_running.ContainsKey(link)))
        {
            var ending = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            _running.Add(link, (ending, _options.Runtime.Run(() => link.RunAsync(ending.Token))));
        }
    }
}

/// <summary>Immutable list of links to one epoch's validators, in committee order.</summary>
internal sealed class EpochLinks(EpochConfiguration configuration, ImmutableArray<ReplicaLink> all, Height start)
{
    public EpochConfiguration Configuration => configuration;

    public Epoch Epoch => configuration.Epoch;

    /// <summary>The positions in <see cref="All"/>. Only a status request to the observers replaces the validators here.</summary>
    public Committee Committee { get; init; } = configuration.Committee;

    public ImmutableArray<ReplicaLink> All => all;

    /// <summary>Certified height of the previous epoch's closing block. After a salvage it may be below heights seen before.</summary>
    public Height Start => start;

    /// <summary>What these validators say about their histories now.</summary>
    public ClientChoice Choice(bool isConnected) => new(Committee, [.. all.Select(link => link.Claim)], isConnected);

    /// <summary>Whether a replica has reached this epoch's number in another history, so that none of its answers counts.</summary>
    public bool IsInOtherHistory(ReplicaLink link) => link.Welcome is { } welcome && link.ClaimedEpoch >= Epoch
        && WireValues.History(welcome.HistoryId) != configuration.Limits.HistoryId;

    /// <summary>Whether f+1 links, and so one to an honest replica, are in the middle of a transfer.</summary>
    public bool AreTransferring() => all.Count(link => link.IsTransferring) >= Committee.OneHonest;

    /// <summary>The link's committee position; negative if absent.</summary>
    public int PositionOf(ReplicaLink link) =>
        Committee.PositionOf(link.Replica) is var position and >= 0 && all[position] == link ? position : -1;
}
