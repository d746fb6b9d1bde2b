using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// A client's connection to the whole cluster. It owns the links to the replicas, and routes their events and the ticks of a timer to
/// <see cref="Commands"/> and <see cref="Queries"/>.
/// </summary>
internal sealed class ClusterConnection : IAsyncDisposable
{
    // A quorum ensures an honest estimate of the height. Without one the client proceeds, and at worst renews its session.
    private static readonly TimeSpan MaxWaitForQuorum = TimeSpan.FromMilliseconds(50);

    private readonly ClientOptions _options;
    private readonly ChainHeights _heights;
    private readonly WitnessedEpochs _witnessed;
    private readonly EpochTracker _epochTracker;
    private readonly TaskCompletionSource _enough = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _quorum = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TickTimer _timer;
    private int _isDisposed;

    /// <exception cref="ConfigurationProblemException">The epoch file cannot be read, or is another chain's.</exception>
    public ClusterConnection(ClientOptions options)
    {
        _options = options;
        var genesis = options.Genesis;
        _witnessed = new WitnessedEpochs(options);
        var trusted = _witnessed.Chain;
        _heights = new ChainHeights(genesis.Committee);
        var identity = Sessions.NewHelloSession(options, _heights);
        HelloSession = identity?.Client;
        Links = new LinkPool(options, ReadGuide(options), HelloSession, this);
        Addresses = new AddressResolver(options, Links);
        _epochTracker = new EpochTracker(_witnessed, Links, options.TimeProvider);
        Queries = new QuerySender(options, Links);
        Subscriptions = new Subscriptions(options, Links, Queries);
        _timer = new TickTimer(options.TimeProvider, options.ResendAfter, Tick);
        Commands = new CommandPipeline(options, Links, _heights, Queries, _timer);
        if (trusted.End is not null)
        {
            Links.Follow(trusted);
            Commands.Enter(Links.Latest);
        }

        if (identity is not null)
            Commands.Begin(identity);
        _timer.TickSoon();
        Links.Start();
    }

    public HostRuntime Runtime => _options.Runtime;

    /// <summary>The session that each Hello opens; null if <see cref="BeginAsync"/> opens the first one.</summary>
    public ClientId? HelloSession { get; }

    public LinkPool Links { get; }

    public AddressResolver Addresses { get; }

    public CommandPipeline Commands { get; }

    public QuerySender Queries { get; }

    public Subscriptions Subscriptions { get; }

    /// <summary>Why the client may be unable to connect, or what to do about it; null if nothing suggests either.</summary>
    public string? Advice => _epochTracker.Dispute ?? (_epochTracker.Unbegun is [var salvage, ..]
        ? $"too few validators run the salvage that begins epoch {salvage.Latest.Epoch.Number}: start the others, or stop those that do"
        : _witnessed.Advice(Links.Latest));

    /// <summary>Null while f+1 validators are connected.</summary>
    public string? WhyTooFewReplicas => (Links.Up, Links.Current.Committee.MinWitnesses) is var (up, needed) && up < needed
        ? Failures.NoQuorum(up, needed, Links.Problems, Advice).Message
        : null;

    public EpochChain Epochs => _epochTracker.Chain;

    public EpochChain EpochsUpTo(Epoch epoch) => _epochTracker.UpTo(epoch);

    /// <summary>The fatal error if f+1 replicas have another chain or protocol version, or if histories conflict.</summary>
    private Exception? Hopeless => _enough.Task.Exception?.InnerException;

    public SignedSessions Sessions => _options.Sessions;

    /// <summary>Waits until f+1 replicas are connected and commands may be submitted.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        try
        {
            await _options.Runtime.Relay(_enough.Task)
                .WaitAsync(ClientOptions.ForTimer(_options.ConnectTimeout), _options.TimeProvider, cancellation);
        }
        catch (TimeoutException)
        {
            throw Failures.NoQuorum(Links.Up, Links.Current.Committee.MinWitnesses, Links.Problems, Advice);
        }

        if (HelloSession is not null)
            return;
        await Task.WhenAny(Runtime.Relay(_quorum.Task), Runtime.Relay(Task.Delay(MaxWaitForQuorum, _options.TimeProvider, cancellation)));
        cancellation.ThrowIfCancellationRequested();
        Commands.RefreshGrant();
        Commands.Begin(new ClientIdentity(_options, _heights));
        // Open the session now, because replicas announce new epochs only to open sessions.
        Commands.Open();
        await Commands.WaitForSessionAsync(Commands.Begun, cancellation);
    }

    /// <summary>Waits for connections to the validators, and returns the part of the timeout that is left for a request.</summary>
    /// <exception cref="HotStuffClientException">f+1 replicas have another chain or protocol version.</exception>
    public async Task<TimeSpan> WaitForReplicasAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var start = _options.TimeProvider.GetTimestamp();
        // Leave half of the time for the request, even if a connection hangs.
        await WaitForAllAsync(timeout / 2, cancellation);
        // On a busy machine all handshakes are slow. Wait up to 80% of the timeout for a quorum, and all of it for a first connection.
        for (var tenths = 5; tenths < 10 && Hopeless is null; tenths++)
        {
            var replicas = Links.Latest;
            if (replicas.All.Count(link => link.IsUp) >= (tenths < 8 ? replicas.Committee.Quorum : 1))
                break;
            await WaitForAllAsync(timeout / 10, cancellation);
        }

        if (Hopeless is { } reason)
            throw reason;
        var left = timeout - _options.TimeProvider.GetElapsedTime(start);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Why an epoch must not be treated as the current one, in one line; otherwise null.</summary>
    /// <remarks>
    /// Claims are not proofs. They count if f+1 validators make them, so that one is honest, or if at most f connected validators
    /// contradict them, since those may all be faulty. An epoch with a verified successor is always outdated.
    /// </remarks>
    public string? WhyOutdated(EpochLinks epoch)
    {
        if (Links.Latest != epoch || _epochTracker.IsComparing)
            return _epochTracker.Dispute ?? $"epoch {epoch.Epoch.Number} ended during the request: try again";
        var ahead = epoch.All.Union(Links.Kept).Where(link => link.ClaimedEpoch > epoch.Epoch)
            .Where(link => !_epochTracker.Unbegun.Any(salvage => link.Claim.IsIn(salvage.Latest.Epoch, salvage))).ToList();
        var isOutdated = epoch.All.Count(ahead.Contains) >= epoch.Committee.MinWitnesses
            || (ahead.Count > 0 && epoch.All.Except(ahead).Count(link => link.IsUp) < epoch.Committee.MinWitnesses);
        return isOutdated
            ? $"replicas report a later epoch than epoch {epoch.Epoch.Number} "
                + $"({string.Join(", ", ahead.Select(link => $"{link.Replica}: {link.ClaimedEpoch.Number}"))}), "
                + "but its proof did not arrive in time: check the connection to them, and try again"
            : null;
    }

    /// <summary>Waits until the latest verified epoch is not outdated. Returns false on timeout.</summary>
    public async Task<bool> WaitForProofAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var start = _options.TimeProvider.GetTimestamp();
        while (WhyOutdated(Links.Latest) is not null)
        {
            if (_options.TimeProvider.GetElapsedTime(start) >= timeout)
                return false;
            await Task.Delay(TickTimer.MinPeriod, _options.TimeProvider, cancellation);
        }

        return true;
    }

    public void LinkUp(ReplicaLink link)
    {
        Commands.LinkUp(link);
        Queries.LinksChanged();
        TryEnterLaterEpoch();
    }

    public void LinkDown(ReplicaLink link)
    {
        Commands.LinkDown(link);
        Queries.LinksChanged();
        Subscriptions.LinkDown(link);
        if (Refused(ClientProtocol.Refused.Types.Reason.WrongChain) is { } chain)
            _enough.TrySetException(Failures.WrongChain(_options.Genesis.ChainId, chain));
        else if (Refused(ClientProtocol.Refused.Types.Reason.WrongVersion) is { } version)
            _enough.TrySetException(Failures.WrongVersion(version));
    }

    public void Replied(ReplicaLink link, Replies replies) => Commands.Replied(link, replies);

    public void Rejected(ReplicaLink link, Rejected rejected) => Commands.Rejected(link, rejected);

    public void QueryAnswered(ReplicaLink link, QueryReply reply) => Queries.Answered(link, reply);

    public void StatusAnswered(ReplicaLink link, StatusReply reply) => Queries.Answered(link, reply);

    public void ProposalAnswered(ReplicaLink link, EpochProposed answer) => Queries.Answered(link, answer);

    public void AddressesCame(ReplicaLink link, AddressNotices notices)
    {
        Addresses.Take(link, notices);
        Queries.Answered(link, notices);
    }

    public void EpochStated(ReplicaLink link)
    {
        Commands.Entered(link);
        TryEnterLaterEpoch();
    }

    public bool HandoversCame(ReplicaLink link, Epoch since, Handovers handovers)
    {
        var isProven = _epochTracker.Take(link, since, handovers);
        TryEnterLaterEpoch();
        return isProven;
    }

    public async ValueTask DisposeAsync()
    {
        await CallerContext.LeaveAsync();
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;

        await _timer.DisposeAsync();
        Commands.End();
        await Addresses.DisposeAsync();
        await Links.DisposeAsync();
        Commands.Dispose();
        await _witnessed.Saved;
    }

    private static EpochConfiguration? ReadGuide(ClientOptions options)
    {
        if (options.EpochFile is not { } file)
            return options.KnownEpoch;
        var guide = NextEpoch.Load(file).Configuration;
        return guide.ChainId == options.Genesis.ChainId
            ? guide
            : throw new ConfigurationProblemException(
                $"{file}: the file is for chain {guide.ChainId}, but the genesis file is for chain {options.Genesis.ChainId}");
    }

    /// <summary>Waits until every replica was tried at the address that its peers know, including those of later epochs.</summary>
    private async Task WaitForAllAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(timeout, _options.TimeProvider);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            Addresses.Advance();
            while (true)
            {
                var kept = Links.Kept;
                await Task.WhenAll(kept.Select(link => Runtime.Relay(link.Tried)))
                    .WaitAsync(AddressResolver.Silence, _options.TimeProvider, over.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (Hopeless is not null || (Addresses.Advance() && _epochTracker.IsUpToDate && kept == Links.Kept))
                    return;
                await Task.Delay(TickTimer.MinPeriod, _options.TimeProvider, over.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Proceed with the connected replicas.
        }
    }

    private void Tick()
    {
        Commands.Tick();
        Addresses.Advance();
        TryEnterLaterEpoch();
        Commands.RefreshGrant();
    }

    /// <summary>Enters a later epoch as soon as it is verified, because the keys of the earlier one may be retired.</summary>
    private void TryEnterLaterEpoch()
    {
        _epochTracker.Ask();
        if (_epochTracker.Conflict is { } conflict)
            _enough.TrySetException(new HotStuffClientException(ClientFailure.WrongChain, $"{conflict}; {Genesis.AskForRecentFile}"));
        if (!_epochTracker.IsUpToDate || !_quorum.Task.IsCompleted)
            _timer.TickSoon();
        if (Links.Latest is var latest && latest != Links.Current && Commands.Enter(latest) is { } left)
        {
            HandleSalvages(left, latest.Configuration);
            Subscriptions.EndAll();
            Commands.RefreshGrant();
        }

        if (_quorum.Task.IsCompleted || _epochTracker.IsComparing)
            return;
        var current = Links.Current;
        var entered = WitnessedEpochs.WitnessesOf(current, Epochs);
        if (entered >= current.Committee.MinWitnesses && _enough.TrySetResult())
            _epochTracker.NoteConnected();
        if (entered >= current.Committee.Quorum)
            _quorum.TrySetResult();
    }

    private void HandleSalvages(Epoch left, EpochConfiguration entered)
    {
        // A client that is still connecting has seen nothing of the earlier history.
        if (!_enough.Task.IsCompletedSuccessfully)
            return;
        var salvages = EpochsUpTo(entered.Epoch).All.Where(epoch => epoch.Epoch > left && epoch.Salvage is not null);
        // A restore may also have given up the epoch that the client was in.
        foreach (var salvaged in _epochTracker.TakeLoss() ? salvages.DefaultIfEmpty(entered) : salvages)
        {
            Commands.RenewSession();
            TellHistoryChanged(salvaged.Epoch);
        }
    }

    private void TellHistoryChanged(Epoch next) => _ = Runtime.Run(() =>
    {
        _options.HistoryChanged?.Invoke(next);
        return Task.CompletedTask;
    });

    // Requires f+1 rejections for this reason, so that one is honest.
    private string? Refused(Refused.Types.Reason reason)
    {
        var current = Links.Current;
        var refusals = current.All.Select(link => link.Refusal).Where(refusal => refusal?.Reason == reason).ToArray();
        return refusals.Length >= current.Committee.MinWitnesses ? refusals[0]!.Text : null;
    }
}
