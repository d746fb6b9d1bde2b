using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Finds the replicas whose links are down, for clients, commands, and nodes that look for their peers. Thread-safe.</summary>
/// <remarks>
/// Addresses from the genesis file, the epochs and the replicas' notices are only hints. They are probed beside the link's own attempts,
/// and the link moves only to an address at which the replica has proved its key. Each connected replica contributes its own hints. So a
/// faulty one gains nothing by withholding a notice, or by replaying an old one of any date.
/// </remarks>
internal sealed class AddressResolver(ClientOptions options, LinkPool links) : IAsyncDisposable
{
    /// <summary>When a search begins if the link's address neither accepts nor refuses the connection.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RoundLength = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = options.TimeProvider;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Search> _searches = [];
    private readonly List<Probe> _probes = [];

    // The replicas that were asked for their notices, the earliest first, and those that have yet to respond.
    private readonly List<ReplicaLink> _asked = [];
    private readonly HashSet<ReplicaLink> _awaited = [];
    private long _roundBegan = options.TimeProvider.GetTimestamp();
    private Epoch _askedIn;
    private bool _isDisposed;

    /// <summary>Returns the node with the address at which it was found, or else is expected. Also works after disposal.</summary>
    public Validator Present(Validator node) => links.Latest.All.Concat(links.Kept).FirstOrDefault(link => link.IsTo(node)) is { } found
        ? node with { Address = found.Target.Address }
        : options.Genesis.Moves.Apply(node);

    /// <summary>Continues the searches. Returns whether each replica is connected, or was tried at all hinted addresses.</summary>
    public bool Advance()
    {
        lock (_lock)
        {
            var kept = links.Kept;
            _searches.RemoveAll(search => search.Link.IsUp || !kept.Contains(search.Link));
            foreach (var link in kept.Where(link => !link.IsUp && !_searches.Exists(search => search.Link == link)))
                _searches.Add(new Search(link, _time.GetTimestamp()));
            if (_searches.Count == 0 || _isDisposed)
                return true;

            if (_time.GetElapsedTime(_roundBegan) >= RoundLength)
                BeginRound();
            var missing = _searches.FindAll(search => search.Link.Tried.IsCompleted || _time.GetElapsedTime(search.Began) >= Silence);
            if (missing.Count > 0)
                AskForNotices(kept);
            missing.ForEach(ProbeHints);
            return missing.Count == _searches.Count && _awaited.Count == 0 && missing.TrueForAll(search => IsExhausted(search.Link));
        }
    }

    /// <summary>Takes hints from a response. Unrequested notices are ignored, because each costs a signature verification.</summary>
    public void Take(ReplicaLink from, AddressNotices response)
    {
        lock (_lock)
        {
            if (!_awaited.Remove(from))
                return;
            var notices = response.Encoded.Take(Committee.MaxSize).Select(encoded => AddressNotice.TryDecode(encoded.Memory));
            foreach (var notice in notices.OfType<AddressNotice>().DistinctBy(notice => notice.Replica))
            {
                foreach (var search in _searches.Where(search => search.Link.Replica == notice.Replica))
                {
                    if (search.Hints.ContainsValue(notice.Address) || notice.IsSigned(options.Genesis.ChainId, search.Link.Keys))
                        search.Hints[from.Replica] = notice.Address;
                }
            }
        }

        Advance();
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        await options.Runtime.CancelAsync(_stop);
        await Task.WhenAll(_probes.Select(probe => probe.Running));
        _stop.Dispose();
    }

    /// <summary>While a replica stays down, each round repeats the probes, and asks one replica again.</summary>
    private void BeginRound()
    {
        _roundBegan = _time.GetTimestamp();
        _probes.RemoveAll(probe => probe.Running.IsCompleted);
        _asked.RemoveAll(link => !link.IsUp);
        if (_asked.Count > 0)
            _asked.RemoveAt(0);
    }

    private void AskForNotices(IEnumerable<ReplicaLink> kept)
    {
        _awaited.RemoveWhere(link => !link.IsUp);
        // The notices of a new epoch's keys could not be verified before.
        if (_askedIn != links.Latest.Epoch)
            _asked.RemoveAll(link => !_awaited.Contains(link));
        _askedIn = links.Latest.Epoch;
        foreach (var link in kept.Where(link => link.Welcome is not null && !_asked.Contains(link)))
        {
            _asked.Add(link);
            if (link.TrySend(FrameType.AddressNotices, new AddressNotices()))
                _awaited.Add(link);
        }
    }

    private void ProbeHints(Search search)
    {
        var link = search.Link;
        var listed = links.ListingsOf(link.Replica).SelectMany(node => new[] { options.Genesis.Moves.Apply(node).Address, node.Address });
        foreach (var address in listed.Concat(search.Hints.Values).Where(address => address != link.Target.Address))
        {
            if (!_probes.Exists(probe => probe.Link == link && probe.Address == address))
                _probes.Add(new Probe(link, address, options.Runtime.Run(() => ProbeAsync(link, address))));
        }
    }

    private async Task ProbeAsync(ReplicaLink link, ReplicaAddress address)
    {
        if (!await new AddressProbe(options, link.Target with { Address = address }, link.Keys).FindsReplicaAsync(_stop.Token))
            return;
        lock (_lock)
            link.Move(address);
    }

    private bool IsExhausted(ReplicaLink link) =>
        link.Tried.IsCompleted && _probes.TrueForAll(probe => probe.Link != link || probe.Running.IsCompleted);

    private sealed record Search(ReplicaLink Link, long Began)
    {
        /// <summary>The address that each other replica reports.</summary>
        public SortedDictionary<ReplicaId, ReplicaAddress> Hints { get; } = [];
    }

    private sealed record Probe(ReplicaLink Link, ReplicaAddress Address, Task Running);
}
