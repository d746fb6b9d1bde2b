using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Takes a client's commands from submission to outcome, across sessions and epochs. Thread-safe.</summary>
/// <remarks>
/// This class receives the events (submissions, replies, link changes, timer ticks), and calls the stages that a command passes:
/// <list type="number">
/// <item><see cref="AdmissionQueue"/> holds the command until it may be sent.</item>
/// <item><see cref="CommandBatcher"/> numbers it and adds it to a signed batch.</item>
/// <item><see cref="BatchSender"/> sends the batch and schedules its retries.</item>
/// <item><see cref="ReplyVerifier"/> checks the signature of each reply.</item>
/// <item><see cref="CommandWindow"/> counts the replies, and decides the outcome once f+1 agree.</item>
/// </list>
/// One lock guards all stages except the verifier. It is never held while application code runs: outcomes are collected in
/// <see cref="Deliveries"/> and delivered afterwards.
/// </remarks>
internal sealed class CommandPipeline : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Lock _delivering = new();
    private readonly ClientOptions _options;
    private readonly ChainHeights _heights;
    private readonly LinkPool _links;
    private readonly BatchLimits _limits;
    private readonly AdmissionQueue _admission;
    private readonly CommandBatcher _batcher;
    private readonly BatchSender _sender;
    private readonly ReplyVerifier _verifier;
    private readonly CommandWindow _window;
    private readonly SessionLifecycle _sessions;
    private readonly EarlyReplies _early = new();
    private TaskCompletionSource _epochLeft = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _repliesCounted;
    private long _rejections;

    /// <summary>Submissions require <see cref="Begin"/> first.</summary>
    public CommandPipeline(ClientOptions options, LinkPool links, ChainHeights heights, QuerySender queries, TickTimer ticks)
    {
        _options = options;
        _heights = heights;
        _links = links;
        _limits = new BatchLimits(options, links.Current);
        _sender = new BatchSender(options, links, ticks);
        _window = new CommandWindow(options.MaxOutstanding, Committee.MinWitnesses)
        {
            MaxSpan = links.Current.Configuration.Limits.ClientWindow,
            Replicas = Committee.Size,
            Decided = _sender.Answered,
        };
        _batcher = new CommandBatcher(options, _lock, links, _limits, _window, _sender);
        _admission = new AdmissionQueue(options, _window, _batcher, ticks);
        _verifier = new ReplyVerifier(options, IsNeeded, FindSent);
        var grants = new GrantPresenter(options, _lock, _window, _batcher, _admission);
        _sessions = new SessionLifecycle(options, _lock, links, heights, queries, _window, _batcher, _admission, grants);
    }

    public ClientId Client => _batcher.Identity?.Client ?? default;

    /// <inheritdoc cref="SessionLifecycle.Begun"/>
    public Task Begun => _sessions.Begun;

    /// <summary>The reported height of the latest completed command or linearizable query.</summary>
    public Height Executed
    {
        get
        {
            lock (_lock)
                return _window.Executed;
        }
    }

    /// <inheritdoc cref="SessionLifecycle.Grant"/>
    public GrantedKey? Grant
    {
        get
        {
            lock (_lock)
                return _sessions.Grant;
        }
    }

    /// <summary>The batches that may still be retried.</summary>
    public Submit[] Unanswered
    {
        get
        {
            lock (_lock)
                return [.. _sender.Unanswered.Select(batch => batch.Message)];
        }
    }

    private Committee Committee => _links.Current.Committee;

    public ClientStatistics Statistics()
    {
        lock (_lock)
        {
            var connected = _links.Current.All.Count(link => link.HasSession);
            return new ClientStatistics(
                connected, _sender.Sent, _sender.Resends, _repliesCounted, _verifier.NotNeeded, _verifier.BadSignatures,
                _window.Disagreements, _rejections, _links.Malformed);
        }
    }

    /// <summary>Begins the first session. The first submission opens it at the replicas, unless <see cref="Open"/> has.</summary>
    public void Begin(ClientIdentity identity)
    {
        lock (_lock)
            _sessions.Begin(identity);
    }

    public void Open()
    {
        lock (_lock)
            _batcher.OpenSession();
    }

    /// <summary>Bounds the wait for <see cref="Begun"/>, because each attempt to present the grant may take a full timeout.</summary>
    public async Task WaitForSessionAsync(Task begun, CancellationToken cancellation)
    {
        try
        {
            await begun.WaitAsync(ClientOptions.ForTimer(_options.OverallTimeout), _options.TimeProvider, cancellation);
        }
        catch (TimeoutException)
        {
            throw Failures.LateGrant();
        }
    }

    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) => SubmitAsync(
        command, new TaskCompletionSource<CommandResult>(Tracing.Parent, TaskCreationOptions.RunContinuationsAsynchronously), cancellation);

    public ValueTask<CommandResult> SubmitAsync(
        ReadOnlyMemory<byte> command, TaskCompletionSource<CommandResult> completion, CancellationToken cancellation)
    {
        if (command.Length > _limits.MaxCommandBytes)
            return ValueTask.FromException<CommandResult>(Failures.TooLarge(command.Length, _limits.MaxCommandBytes));
        if (cancellation.IsCancellationRequested)
            return ValueTask.FromCanceled<CommandResult>(cancellation);

        lock (_lock)
        {
            if (_admission.ClosedBy is { } failure)
                return ValueTask.FromException<CommandResult>(failure);
            _sessions.RenewIfIdle();
            _admission.Add(command, completion);
            _batcher.FlushWhenDue();
        }

        return cancellation.CanBeCanceled ? new(WaitAsync(completion, cancellation)) : new(completion.Task);
    }

    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag, CancellationToken cancellation)
    {
        foreach (var command in commands.Span)
        {
            if (command.Length > _limits.MaxCommandBytes)
                return ValueTask.FromException(Failures.TooLarge(command.Length, _limits.MaxCommandBytes));
        }

        if (cancellation.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellation);

        Submission? waiting;
        lock (_lock)
        {
            if (_admission.ClosedBy is { } failure)
                return ValueTask.FromException(failure);
            _sessions.RenewIfIdle();
            waiting = _admission.AddMany(commands, sink, tag);
            _batcher.Flush();
        }

        return waiting is null ? ValueTask.CompletedTask : new(WaitAsync(waiting, cancellation));
    }

    /// <summary>Makes later queries at least as recent as a read; false if its epoch is over, since a salvage lowers heights.</summary>
    public bool TryNoteRead(Epoch epoch, Height height)
    {
        lock (_lock)
        {
            if (epoch != _links.Current.Epoch)
                return false;
            _window.AdvanceTo(height);
            return true;
        }
    }

    /// <summary>Presents the grant again after a denied query: the session may have expired, which only a command detects.</summary>
    /// <returns>Whether to retry the query, which was sent with the grant <paramref name="used"/>.</returns>
    public async Task<bool> UseGrantAgainAsync(HotStuffClientException denied, GrantedKey? used, CancellationToken cancellation)
    {
        if (_sessions.Grant is null || used is null)
            return false;
        if (denied.Denial is not RightsCommand.NoGrant)
            return await UseRenewedGrantAsync(denied, used, cancellation);
        var identity = _batcher.Identity;
        Task begun;
        lock (_lock)
        {
            _sessions.RenewIfIdle();
            begun = _admission.IsPaused ? Begun : Task.CompletedTask;
        }

        await WaitForSessionAsync(begun, cancellation);
        if (identity != _batcher.Identity)
            return true;
        try
        {
            await SubmitAsync(_sessions.Grant.UseIn(Committee.Chain, Client), cancellation);
        }
        catch (HotStuffClientException exception) when (exception.Reason == ClientFailure.SessionExpired)
        {
            // The thread that reported the expiry begins the next session before releasing the lock.
            lock (_lock)
                begun = Begun;
            await WaitForSessionAsync(begun, cancellation);
        }

        return true;
    }

    public void Replied(ReplicaLink link, Replies replies) => CountReplies(link, replies, link.Deliveries);

    public void Rejected(ReplicaLink link, Rejected rejected)
    {
        if (rejected.FirstSequence > CommandBatch.MaxSequence || rejected.Count > int.MaxValue)
            return;

        var deliveries = link.Deliveries;
        lock (_lock)
        {
            _rejections++;
            if (_window.Find((long)rejected.FirstSequence, (int)rejected.Count) is not { } batch)
                return;

            if (rejected.IsPostponement())
            {
                batch.WasOverloaded |= _sender.TryPostpone(batch, link, TimeSpan.FromMilliseconds(rejected.RetryAfterMs));
                return;
            }

            var position = _links.Current.PositionOf(link);
            if (position < 0 || !_options.Sessions.IsAbout(rejected, batch))
                return;
            _sender.TryPostpone(batch, link, TimeSpan.Zero);
            if (rejected.Rights is not null)
                CountLackOfRights(batch, position, rejected, deliveries);
            else if (rejected.Reason == ClientProtocol.Rejected.Types.Reason.Expired)
                SignAgain(batch, position, WireValues.Height(rejected.Height));
            else
                CountRejection(batch, position, deliveries);
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Fails commands that have timed out, and retries the batches that are due. A periodic timer calls this.</summary>
    public void Tick()
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            foreach (var batch in _sender.TakeTimedOut())
            {
                var failure = batch.WasOverloaded ? ClientFailure.Overloaded : ClientFailure.TimedOut;
                _window.Fail(batch, failure, isFinal: false, deliveries);
            }

            _admission.AbandonTimedOut(_sender.MaxLatency, deliveries);
            _sender.SendDue();
            _admission.Admit();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Switches to a renewed grant, if there is one.</summary>
    public void RefreshGrant()
    {
        if (_options.Credentials is not { } credentials)
            return;
        credentials.Refresh(_links.Current.Configuration);
        var deliveries = new Deliveries();
        lock (_lock)
            _sessions.RenewIfGrantIsOld(deliveries);
        deliveries.Flush(_delivering);
    }

    /// <summary>Opens the session on a new connection, and sends the batches that were waiting for one.</summary>
    public void LinkUp(ReplicaLink link)
    {
        lock (_lock)
        {
            if (_batcher.Identity is { } identity)
                link.Open(identity);
            if (_links.Current.PositionOf(link) < 0)
                return;
            TakeHeight(link);
            _limits.Update(_links.Current);
            _sender.ResetBackoff();
            _sender.SendDue();
            _sender.ResendTo(link);
        }
    }

    public void LinkDown(ReplicaLink link)
    {
        lock (_lock)
            _sender.Reroute(link);
    }

    /// <summary>
    /// Enters the latest epoch and resends commands in flight, since votes from different epochs cannot be combined. Replicas deduplicate.
    /// Returns the epoch that the client was in; null if another thread enters this epoch or a newer one.
    /// </summary>
    public Epoch? Enter(EpochLinks next)
    {
        Epoch left;
        List<(ReplicaLink Link, Replies Replies)> early;
        var deliveries = new Deliveries();
        lock (_lock)
        {
            if (next == _links.Current || next != _links.Latest)
                return null;
            left = _links.Current.Epoch;
            _links.Enter(next);
            _epochLeft.TrySetResult();
            _epochLeft = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _window.Enter(next.Committee.MinWitnesses);
            _window.MaxSpan = next.Configuration.Limits.ClientWindow;
            _window.Replicas = next.Committee.Size;
            _window.RollBackTo(next.Start);
            _heights.Enter(next.Committee, next.Start, next.Configuration.Limits);
            _sender.ClearRejections();
            _limits.Update(next);
            _admission.AbandonOversized(_limits.MaxCommandBytes, deliveries);
            foreach (var link in next.All)
            {
                TakeHeight(link);
                _sender.ResendTo(link);
            }

            early = _early.TakeAll();
        }

        deliveries.Flush(_delivering);
        foreach (var (link, replies) in early)
            CountReplies(link, replies, deliveries);
        return left;
    }

    /// <summary>Begins a new session, because the chain may have lost the grant or earlier sequence numbers of this one.</summary>
    public void RenewSession()
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            if (_batcher.Identity is null || _admission.ClosedBy is not null)
                return;
            _options.Sessions.OnExpired(_sessions, deliveries);
            _admission.Admit();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Resends to a replica that entered the epoch after the client: its answers now count.</summary>
    public void Entered(ReplicaLink link)
    {
        lock (_lock)
        {
            if (link.ClaimedEpoch == _links.Current.Epoch && _links.Current.PositionOf(link) >= 0)
                _sender.ResendTo(link);
        }
    }

    /// <summary>Fails all current and future commands.</summary>
    public void End()
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            _admission.ClosedBy = new HotStuffClientException(ClientFailure.Closed, "the client was disposed");
            _epochLeft.TrySetResult();
            _batcher.Flush();
            _batcher.FailAll(ClientFailure.Closed, deliveries);
            _admission.AbandonAll(ClientFailure.Closed, deliveries);
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Wipes the session key. Call <see cref="End"/> and close the links first.</summary>
    public void Dispose() => _batcher.Identity?.Dispose();

    private static async Task<CommandResult> WaitAsync(TaskCompletionSource<CommandResult> completion, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        await using var registration = cancellation.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource<CommandResult>)state!).TrySetCanceled(token), completion);
        return await completion.Task;
    }

    private async Task WaitAsync(Submission submission, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        await using var registration = cancellation.UnsafeRegister(_ => Cancel(submission, cancellation), null);
        await submission.Done.Task;
    }

    /// <summary>Waits for the session of a grant that replaces the denied one; false if there is no such grant.</summary>
    private async Task<bool> UseRenewedGrantAsync(HotStuffClientException denied, GrantedKey used, CancellationToken cancellation)
    {
        // The denial can overtake the proof of its epoch, for which the grant of a new authority waits.
        Task entered;
        lock (_lock)
        {
            var isBehind = RightsCommand.LacksAuthority(denied.Denial) && used.HasAuthorityIn(_links.Current.Configuration);
            entered = isBehind ? _options.Runtime.Relay(_epochLeft.Task) : Task.CompletedTask;
        }

        await WaitForSessionAsync(entered, cancellation);
        RefreshGrant();
        if (_options.Credentials?.File.InUse == used)
            return false;
        await WaitForSessionAsync(Begun, cancellation);
        return true;
    }

    private void Cancel(Submission submission, CancellationToken cancellation)
    {
        var deliveries = new Deliveries();
        lock (_lock)
        {
            if (submission.Done.TrySetCanceled(cancellation))
                submission.Abandon(ClientFailure.Canceled, deliveries);
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Counts replies signed by a validator in the client's epoch. Replies of later epochs wait.</summary>
    private void CountReplies(ReplicaLink link, Replies replies, Deliveries deliveries)
    {
        if (_batcher.Identity is not { } identity || BufferIfEarly(link, replies))
            return;
        // Read the time before verification, during which the command may be decided and the client become idle.
        var received = _options.TimeProvider.GetTimestamp();
        var current = _links.Current;
        if (_verifier.Verify(current, link, identity, replies) is not var (batch, signed))
            return;

        var position = current.PositionOf(link);
        lock (_lock)
        {
            // Meanwhile a new session may have reused the sequence numbers, or a new epoch may have begun.
            if (identity != _batcher.Identity || current != _links.Current)
                return;

            var inFlight = _window.InFlight;
            _repliesCounted++;
            _sessions.RecordUse(received);
            _links.Suggest(link.Replica, replies.HasNextProposer ? replies.NextProposer : null);
            if (batch is [.., { Execution: { } execution }])
                _heights.Report(position, execution.Height);
            for (var i = 0; i < batch.Length; i++)
                _window.Vote(position, batch[i], deliveries, signed, i);

            if (_window.InFlight < inFlight)
                _batcher.NoteAnswered(inFlight);
            if (_window.IsSpent)
                _options.Sessions.OnExpired(_sessions, deliveries);
            _admission.Admit();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Returns whether the replies are from a later epoch, and buffers those if they fit.</summary>
    private bool BufferIfEarly(ReplicaLink link, Replies replies)
    {
        var epoch = WireValues.Epoch(replies.Epoch);
        if (epoch <= _links.Current.Epoch)
            return false;
        lock (_lock)
        {
            if (epoch <= _links.Current.Epoch)
                return false;
            _early.Add(link, replies, Committee);
            return true;
        }
    }

    private bool IsNeeded(BatchResults[] batch)
    {
        lock (_lock)
        {
            foreach (var results in batch)
            {
                if (_window.Needs(results))
                    return true;
            }

            return false;
        }
    }

    private OutstandingBatch? FindSent(BatchResults results)
    {
        lock (_lock)
            return _window.Find(results.FirstSequence, results.Count);
    }

    // Everything below runs under the lock.
    private void TakeHeight(ReplicaLink link)
    {
        // A salvage may have rolled the chain back below an earlier epoch's height.
        if (link.Welcome is { } welcome && WireValues.Epoch(welcome.Epoch) >= _links.Current.Epoch
            && !_links.Current.IsInOtherHistory(link))
        {
            _heights.Report(_links.Current.PositionOf(link), WireValues.Height(welcome.Height));
        }
    }

    private void SignAgain(OutstandingBatch batch, int position, Height height)
    {
        _heights.Report(position, height);
        _batcher.Identity!.Refresh(batch, height);
    }

    /// <summary>Ignores lagging replicas, because one of them and f liars could otherwise deny a client that has the rights.</summary>
    private void CountLackOfRights(OutstandingBatch batch, int position, Rejected rejected, Deliveries deliveries)
    {
        var height = WireValues.Height(rejected.Height);
        if (WireValues.Epoch(rejected.Rights.Epoch) != _links.Current.Epoch || height < batch.SentAfter)
            return;
        _heights.Report(position, height);
        if (!rejected.Rights.Denied)
        {
            CountRejection(batch, position, deliveries);
            return;
        }

        // The height does not reveal every lag: a grant's result has none if the replicas had already evicted it.
        var hasCredentials = _options.Credentials is not null;
        if (hasCredentials && rejected.Text is RightsCommand.NoGrant && _window.GrantDenial is null && !Begun.IsFaulted)
            return;
        _window.VoteDenied(position, batch, rejected.Text, rejected.Rights.Final || !hasCredentials, deliveries);
        _admission.Admit();
    }

    /// <summary>
    /// Ends the session once f+1 replicas reject a batch: replicas execute at most one window of commands beyond a gap in the sequence
    /// numbers.
    /// </summary>
    /// <remarks>
    /// The outcome of the batch stays unknown. A rejection concerns one copy under the current limits. An earlier copy may have run, and a
    /// faulty gateway can keep its copy until an epoch allows it.
    /// </remarks>
    private void CountRejection(OutstandingBatch batch, int position, Deliveries deliveries)
    {
        batch.RefusedBy.Add(position);
        if (batch.RefusedBy.Count < Committee.MinWitnesses)
            return;

        _window.Fail(batch, ClientFailure.SessionExpired, isFinal: true, deliveries);
        _options.Sessions.OnGap(_sessions, batch, deliveries);
        _admission.Admit();
    }
}
