namespace HotStuff.PrivateValues;

/// <summary>
/// The values that are on their way to the disk. A fetch claims its values before it reads their rows, and an erasure ends such claims
/// before it deletes. So no value is stored after its erasure was confirmed. Thread-safe.
/// </summary>
internal sealed class Claims(HostRuntime runtime)
{
    private readonly Dictionary<Guid, Claim> _claims = [];

    /// <summary>Claims those of the ids that are free.</summary>
    public Claim Take(IEnumerable<Guid> ids, CancellationToken cancellation)
    {
        var claim = new Claim(this, cancellation);
        lock (_claims)
            claim.Ids.AddRange(ids.Where(id => _claims.TryAdd(id, claim)));
        return claim;
    }

    public bool Has(Guid id) => Of([id]).Count > 0;

    public Task WhenFree(IEnumerable<Guid> ids) => Task.WhenAll(Of(ids).Select(claim => runtime.Relay(claim.Ended)));

    /// <summary>Cancels the claims of these ids, and waits for their end.</summary>
    public Task EndAsync(IEnumerable<Guid> ids) => Task.WhenAll(Of(ids).Select(claim => claim.EndAsync(runtime)));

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
