namespace HotStuff.PrivateValues;

/// <summary>
/// The values that are on their way to the disk, or off it. A fetch and an erasure each claim their values before they read the rows. So
/// no value is stored after its erasure was confirmed, or deleted after it was granted again and acknowledged. Thread-safe.
/// </summary>
internal sealed class Claims(HostRuntime runtime)
{
    private readonly Dictionary<Guid, Claim> _claims = [];

    public List<Guid> All
    {
        get
        {
            lock (_claims)
                return [.. _claims.Keys.Order()];
        }
    }

    /// <summary>Claims those of the ids that are free.</summary>
    public Claim Take(IEnumerable<Guid> ids, CancellationToken cancellation)
    {
        var claim = new Claim(this, cancellation);
        lock (_claims)
            claim.Ids.AddRange(ids.Where(id => _claims.TryAdd(id, claim)));
        return claim;
    }

    public bool Has(Guid id) => Of([id]).Count > 0;

    public bool IsSeized(Guid id) => Of([id]) is [{ IsSeizure: true }];

    public Task WhenFree(IEnumerable<Guid> ids) => Task.WhenAll(Of(ids).Select(claim => runtime.Relay(claim.Ended)));

    /// <summary>Cancels the claims of these ids, and claims all of them for an erasure.</summary>
    public async Task<Claim> SeizeAsync(IReadOnlyCollection<Guid> ids, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.WhenAll(Of(ids).Select(claim => claim.EndAsync(runtime))).WaitAsync(cancellation);
            lock (_claims)
            {
                if (Of(ids).Count > 0)
                    continue;
                var claim = Take(ids, CancellationToken.None);
                claim.IsSeizure = true;
                return claim;
            }
        }
    }

    private List<Claim> Of(IEnumerable<Guid> ids)
    {
        lock (_claims)
            return [.. ids.Select(_claims.GetValueOrDefault).OfType<Claim>().Distinct()];
    }

    internal sealed class Claim : IDisposable
    {
        private readonly Claims _owner;
        private readonly CancellationTokenSource _canceled = new();
        private readonly CancellationTokenRegistration _link;
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Claim(Claims owner, CancellationToken cancellation) => (_owner, _link) = (owner, cancellation.Register(_canceled.Cancel));

        public List<Guid> Ids { get; } = [];

        public bool IsSeizure { get; set; }

        public CancellationToken Token => _canceled.Token;

        public Task Ended => _ended.Task;

        public async Task EndAsync(HostRuntime runtime)
        {
            await runtime.CancelAsync(_canceled);
            await Ended;
        }

        // The source has no timer, and stays usable for an erasure that has just found this claim.
        public void Dispose()
        {
            _link.Dispose();
            lock (_owner._claims)
                Ids.ForEach(id => _owner._claims.Remove(id));
            _ended.SetResult();
        }
    }
}
