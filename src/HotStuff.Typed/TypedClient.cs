using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Submits the commands and queries of a <see cref="TypedStateMachine"/>, and reads its change feed. Thread-safe.</summary>
/// <remarks>
/// A rejection by the state machine is a <see cref="RefusedException"/>. Every other failure is a <see cref="HotStuffClientException"/>.
/// </remarks>
public sealed class TypedClient
{
    internal static readonly TimeSpan DefaultPatience = TimeSpan.FromSeconds(30);
    internal static readonly TimeSpan MaxPatience = TimeSpan.FromHours(1);

    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    private readonly IHotStuffClient _client;
    private readonly TimeProvider _clock;
    private readonly Submitter _submitter;
    private readonly ConcurrentDictionary<Type, (ReadWindow Queries, ReadWindow OrderedReads, ReadWindow OwnQueries)> _windows = new();
    private readonly Sender? _sender;

    /// <summary>
    /// Wraps a client, which the caller must still dispose. With an <see cref="InMemoryClient"/>, both use the same clock.
    /// </summary>
    public TypedClient(IHotStuffClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _clock = ClientCapabilities.Of(client).Clock;
        _submitter = new Submitter(client);
    }

    /// <summary>Shares the session and the windows of another client.</summary>
    internal TypedClient(TypedClient shared, IEndUsers? users, Sender? sender = null)
    {
        (_client, _clock, _submitter, _windows) = (shared._client, shared._clock, shared._submitter, shared._windows);
        (Patience, Users, _sender) = (shared.Patience, users, sender);
    }

    /// <summary>
    /// How long a command is retried: 30 seconds by default, an hour at most. The command cannot run after this deadline, by the
    /// chain's time.
    /// </summary>
    public TimeSpan Patience
    {
        get;
        init => field = value > TimeSpan.Zero && value <= MaxPatience
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "The value must be positive and at most one hour.");
    } = DefaultPatience;

    internal IHotStuffClient Client => _client;

    /// <summary>Whether all queries go to the host's own replica, and nothing can be ordered.</summary>
    private bool IsObserver => ClientCapabilities.Of(_client).Observer is not null;

    /// <summary>The users of this client's host. Without a host, each request names its own user.</summary>
    internal IEndUsers? Users { get; }

    /// <summary>Returns a client that sends each <see cref="IUserRequest"/> for this user, as a background job must.</summary>
    /// <param name="user">The user's name, such as <c>ann</c>, or <c>alpha/ann</c> from a row; null for the member itself.</param>
    public TypedClient ForUser(string? user) => new(this, Users, new Sender(user, IsCaller: false));

    /// <summary>Submits a command, and retries until there is a response. The command runs at most once.</summary>
    /// <param name="command">The command.</param>
    /// <param name="request">
    /// An optional request id, such as an <c>Idempotency-Key</c>. The same command with the same id gets the original response again,
    /// by default for a day (<see cref="TypedStateMachine.ResponseRetentionIn"/>). An empty string is no id.
    /// </param>
    /// <param name="cancellationToken">Stops waiting. The command may still run until its deadline.</param>
    public async Task<TAnswer> SendAsync<TAnswer>(
        ICommand<TAnswer> command, string? request = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        return (await SubmitCommandAsync(command, request, withReceipt: false, cancellationToken)).Answer;
    }

    /// <inheritdoc cref="SendAsync{TAnswer}"/>
    public Task SendAsync(ICommand command, string? request = null, CancellationToken cancellationToken = default) =>
        SendAsync<Nothing>(command, request, cancellationToken);

    /// <summary>Sends a command like <see cref="SendAsync{TAnswer}"/>, and also returns a receipt for a third party.</summary>
    /// <remarks>
    /// Before typed format 3, the request is not batched. An <see cref="InMemoryClient"/> has none, and fails with
    /// <see cref="ClientFailure.NoProof"/>.
    /// </remarks>
    /// <inheritdoc cref="SendAsync{TAnswer}" path="/param"/>
    public async Task<WithReceipt<TAnswer>> SendWithReceiptAsync<TAnswer>(
        ICommand<TAnswer> command, string? request = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var (answer, receipt) = await SubmitCommandAsync(command, request, withReceipt: true, cancellationToken);
        return new WithReceipt<TAnswer>(answer, receipt!);
    }

    /// <summary>Performs a linearizable read: the query sees every command that completed before it.</summary>
    /// <remarks>
    /// It usually takes one round trip and no block. It is ordered like a command if it uses <c>Now</c>, if a timer is due, or if the
    /// replicas do not agree. Under a command quota, it first waits for the hosts to run a due timer. An observer's host cannot read
    /// linearizably, and gets the response of <see cref="QueryOwnReplicaAsync"/>.
    /// </remarks>
    public async Task<TAnswer> ReadAsync<TAnswer>(IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(query);
        if (IsObserver)
            return (await QueryOwnReplicaAsync(query, cancellationToken)).Answer;
        using var span = RequestSpan.Start("read", query);
        try
        {
            return await ForUserAsync(query, AskAsync, cancellationToken);
        }
        catch (Exception exception) when (span.Fail(exception))
        {
            throw;
        }

        async Task<TAnswer> AskAsync(IQuery<TAnswer> named)
        {
            var bytes = BytesOf(named);
            var read = WindowsOf(named).Queries.RunAsync(
                () => _client.TryQueryLatestAsync(bytes, CancellationToken.None), DefaultPatience, cancellationToken);
            return await read is { } latest
                ? TypedJson.ReadLeniently<TAnswer>(Responses.BodyOf(latest.Result, named, _client).Span)
                : (await OrderAsync(named, withReceipt: false, cancellationToken)).Answer;
        }
    }

    /// <summary>Reads like <see cref="ReadAsync"/>, and also returns the position of the last change that the response reflects.</summary>
    /// <remarks>It is ordered like a command, except on an observer's host. It needs the right to read the change feed.</remarks>
    public async Task<(TAnswer Answer, ChangePosition LastChange)> ReadWithNumberAsync<TAnswer>(
        IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        if (IsObserver)
        {
            var own = await QueryOwnReplicaAsync(query, cancellationToken);
            return (own.Answer, (await ChangeReader.AfterBlockAsync(_client, new Height(own.Height), cancellationToken)).Position);
        }

        var capabilities = ClientCapabilities.Of(_client);
        var start = capabilities.Runtime.Time.GetTimestamp();
        for (var pause = Pauses.First; ; pause = Pauses.After(pause))
        {
            var epoch = capabilities.Epoch();
            var (answer, number, _) = await SubmitQueryAsync(query, withReceipt: false, cancellationToken);
            try
            {
                var position = await FindChangeAsync(number, cancellationToken);
                // A restore in between would have given the number to another change. It begins an epoch, which a command reveals.
                await TickAsync(cancellationToken);
                if (capabilities.Epoch() == epoch)
                    return (answer, position);
            }
            catch (HotStuffException failure) when (capabilities.Runtime.Time.GetElapsedTime(start) < Patience
                && failure is ChangesGoneException or HotStuffClientException { Reason: ClientFailure.Overloaded })
            {
                // The chain was restored, or has begun a migration.
            }

            await Task.Delay(pause, capabilities.Runtime.Time, cancellationToken);
        }
    }

    /// <summary>
    /// Returns the position of the change that has this number now. Call it once for a subscriber that has stored only a number.
    /// </summary>
    /// <exception cref="ChangesGoneException">
    /// The replicas do not have the change, or the chain was ever restored or salvaged, which may have given the number to another change.
    /// </exception>
    public async Task<ChangePosition> PositionOfAsync(long number, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentOutOfRangeException.ThrowIfNegative(number);
        Admit();
        // A query sees this client's commands. Without one, replicas that are behind could deny the change.
        if (!IsObserver)
            await TickAsync(cancellationToken);
        return number > 0 && _client.History != 0
            ? throw ChangesGoneException.Ambiguous(number)
            : await FindChangeAsync(number, cancellationToken);
    }

    /// <summary>Reads like <see cref="ReadAsync"/>, and also returns a receipt for a third party.</summary>
    /// <inheritdoc cref="SendWithReceiptAsync" path="/remarks"/>
    public async Task<WithReceipt<TAnswer>> ReadWithReceiptAsync<TAnswer>(
        IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var (answer, _, receipt) = await SubmitQueryAsync(query, withReceipt: true, cancellationToken);
        return new WithReceipt<TAnswer>(answer, receipt!);
    }

    /// <summary>
    /// Queries the replicas' current states. The result reflects this client's commands, but may miss the latest commands of other clients.
    /// </summary>
    public async Task<TAnswer> QueryAsync<TAnswer>(IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(query);
        if (IsObserver)
            return (await QueryOwnReplicaAsync(query, cancellationToken)).Answer;
        using var span = RequestSpan.Start("query", query);
        try
        {
            return await ForUserAsync(query, AskAsync, cancellationToken);
        }
        catch (Exception exception) when (span.Fail(exception))
        {
            throw;
        }

        async Task<TAnswer> AskAsync(IQuery<TAnswer> named)
        {
            var bytes = BytesOf(named);
            var answer = await WindowsOf(named).Queries.RunAsync(
                () => _client.QueryAsync(bytes, CancellationToken.None), DefaultPatience, cancellationToken);
            // An ordered query is retried, and its blocks advance the migration.
            return answer.Result.Span is [(byte)AnswerKind.Migrating]
                ? (await OrderAsync(named, withReceipt: false, cancellationToken)).Answer
                : TypedJson.ReadLeniently<TAnswer>(Responses.BodyOf(answer.Result, named, _client).Span);
        }
    }

    /// <summary>
    /// Queries the replica in this host, without the network, and says how recent the response is. It works while all other replicas are
    /// down, but only this replica vouches for the response, which may miss any command, even this client's own.
    /// </summary>
    /// <remarks>On an observer, the caller is the observer, and needs no grant. On a validator, it is the host's client.</remarks>
    /// <exception cref="InvalidOperationException">The client is not that of a host with a replica.</exception>
    public async Task<WithRecency<TAnswer>> QueryOwnReplicaAsync<TAnswer>(
        IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(query);
        var capabilities = ClientCapabilities.Of(_client);
        var ask = capabilities.QueryOwnReplica ?? throw new InvalidOperationException(
            "this client has no replica of its own: use the client that AddTypedReplica adds, without HotStuffClient:GenesisFile");
        using var span = RequestSpan.Start("query", query);
        try
        {
            return await ForUserAsync(query, AskAsync, cancellationToken, isOwn: true);
        }
        catch (Exception exception) when (span.Fail(exception))
        {
            throw;
        }

        async Task<WithRecency<TAnswer>> AskAsync(IQuery<TAnswer> named)
        {
            var (bytes, window, time) = (BytesOf(named), WindowsOf(named).OwnQueries, capabilities.Runtime.Time);
            var start = time.GetTimestamp();
            for (var pause = Pauses.First; ; pause = Pauses.After(pause))
            {
                var own = await window.RunAsync(() => ask(bytes, cancellationToken), DefaultPatience, cancellationToken);
                if (own.Result.Span is not [(byte)AnswerKind.Migrating])
                {
                    var answer = TypedJson.ReadLeniently<TAnswer>(Responses.BodyOf(own.Result, named, _client).Span);
                    return new WithRecency<TAnswer>(answer, own.Height.Number, own.Time, own.IsFollowing);
                }

                // The validators' hosts add the blocks that a migration needs.
                if (time.GetElapsedTime(start) + pause >= Patience)
                    throw Responses.Migrating();
                await Task.Delay(pause, time, cancellationToken);
            }
        }
    }

    /// <summary>Reads the current members as the rules see them: the owners that have an authority, sorted by name.</summary>
    /// <remarks>The read is linearizable, and needs the read right. The list is empty on chains without authorities.</remarks>
    public async Task<IReadOnlyList<ChainOwner>> GetOwnersAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        Admit();
        if (await _client.TryQueryLatestAsync(OwnersQuery.Request, cancellationToken) is { } latest)
            return OwnersQuery.Read(latest.Result.Span);
        // A query sees this client's commands. Without one, a faulty replica and a slow one could agree on the owners of an old epoch.
        if (!IsObserver)
            await TickAsync(cancellationToken);
        return OwnersQuery.Read((await _client.QueryAsync(OwnersQuery.Request, cancellationToken)).Result.Span);
    }

    /// <summary>Reads the member for which this client acts, with the id and the name that the rules see in <c>Caller</c>.</summary>
    /// <remarks>It needs the read right. It returns null for a client without a grant, as on an observer's host.</remarks>
    public async Task<ChainOwner?> GetSelfAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var owners = await GetOwnersAsync(cancellationToken);
        var member = await ClientCapabilities.Of(_client).GetMemberAsync(cancellationToken);
        return owners.FirstOrDefault(owner => owner.Id == member?.Id);
    }

    /// <summary>
    /// Subscribes to the change feed: all changes after a position, in order and without gaps, until canceled. Each change is confirmed
    /// by f+1 replicas. The subscription survives replica outages.
    /// </summary>
    /// <param name="position">The last <see cref="Change.Position"/> that the caller has seen; the default value for all changes.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="ChangesGoneException">The subscriber is too far behind, or has seen another history.</exception>
    public async IAsyncEnumerable<Change> ChangesAfterAsync(
        ChangePosition position, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Admit();
        var reader = ChangeReader.After(_client, position);
        while (true)
        {
            await CallerContext.LeaveAsync();
            foreach (var change in await reader.NextAsync(cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return change;
            }
        }
    }

    /// <summary>Subscribes like <see cref="ChangesAfterAsync"/>, by default from the first change.</summary>
    /// <inheritdoc cref="ChangesAfterAsync" path="/exception"/>
    public IAsyncEnumerable<Change> ChangesAsync(ChangePosition after = default, CancellationToken cancellationToken = default) =>
        ChangesAfterAsync(after, cancellationToken);

    /// <summary>
    /// Keeps a copy of all tables, until canceled: lists their rows, and then follows the changes. It lists them again if the feed cannot
    /// continue the copy, for example after a restore. Each update is confirmed by f+1 replicas. The subscription survives their outages.
    /// </summary>
    /// <param name="position">The <see cref="CopyUpdate.Position"/> that is stored with the copy; null or empty for a new copy.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="FormatException">The text is not a position.</exception>
    /// <exception cref="HotStuffClientException">
    /// The rows must be listed, but the client has a <see cref="ChangeFilter"/>, or the replicas are too old.
    /// </exception>
    public IAsyncEnumerable<CopyUpdate> CopyAsync(string? position = null, CancellationToken cancellationToken = default) =>
        CopyPosition.TryParse(position, out var start)
            ? CopyFromAsync(start, cancellationToken)
            : throw new FormatException("The position is not from a CopyUpdate. Pass null to start a new copy.");

    /// <summary>Submits a command that only runs due timers and starts a new version. Replica hosts do this automatically.</summary>
    public async Task TickAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        Admit();
        await _submitter.SubmitAsync(Envelope.Tick, "a tick", Patience, withReceipt: false, cancellationToken);
    }

    /// <summary>Looks for a change in a state that includes this client's commands.</summary>
    private async Task<ChangePosition> FindChangeAsync(long number, CancellationToken cancellation)
    {
        if (number == 0)
            return default;
        var height = (await _client.QueryAsync(new PageRequest(long.MaxValue, 0, 0).Write(), cancellation)).Height;
        var reader = ChangeReader.After(_client, new ChangePosition(number - 1, history: 0));
        do
        {
            if (await reader.PeekUpToAsync(height, cancellation) is { } position)
                return position;
        }
        while (reader.HasMore);
        throw ChangesGoneException.OtherHistory($"the chain has no change {number}");
    }

    private async IAsyncEnumerable<CopyUpdate> CopyFromAsync(CopyPosition start, [EnumeratorCancellation] CancellationToken cancellation)
    {
        Admit();
        var reader = new CopyReader(_client, start);
        while (true)
        {
            await CallerContext.LeaveAsync();
            cancellation.ThrowIfCancellationRequested();
            yield return await reader.NextAsync(cancellation);
        }
    }

    private async Task<(TAnswer Answer, Receipt? Receipt)> SubmitCommandAsync<TAnswer>(
        ICommand<TAnswer> command, string? request, bool withReceipt, CancellationToken cancellation)
    {
        var isNamed = AbsentKey.IsIdentifier(request);
        using var span = RequestSpan.Start("send", command);
        try
        {
            return await ForUserAsync(command, SubmitAsync, cancellation, isNamed);
        }
        catch (Exception exception) when (span.Fail(exception))
        {
            throw;
        }

        async Task<(TAnswer, Receipt?)> SubmitAsync(ICommand<TAnswer> ofUser)
        {
            var now = _clock.GetUtcNow();
            var bytes = Envelope.Command(
                isNamed ? RequestKind.NamedCommand : RequestKind.Command,
                isNamed ? Calls.IdOf(request!, command) : _submitter.Ids.Next(now),
                _submitter.DeadlineAfter(now, Patience),
                Calls.Of(ofUser, _client));
            var (answer, receipt) = await _submitter.SubmitAsync(bytes, command.GetType().Name, Patience, withReceipt, cancellation);
            // The first call may have run before the rules knew the name.
            object tried = ofUser;
            while (isNamed && answer.Span is [(byte)AnswerKind.RequestReused] && UserRequests.ForEarlierRules(tried) is { } earlier)
            {
                tried = earlier;
                var first = _submitter.FindAsync(Calls.IdOf(request!, command), Calls.Of(earlier, _client), withReceipt, cancellation);
                (answer, receipt) = await first ?? (answer, receipt);
            }

            return (TypedJson.ReadLeniently<TAnswer>(Responses.BodyOf(answer, ofUser, _client, isNamed).Span), receipt);
        }
    }

    private async Task<(TAnswer Answer, long LastChange, Receipt? Receipt)> SubmitQueryAsync<TAnswer>(
        IQuery<TAnswer> query, bool withReceipt, CancellationToken cancellation)
    {
        using var span = RequestSpan.Start("read", query);
        try
        {
            return await ForUserAsync(query, named => OrderAsync(named, withReceipt, cancellation), cancellation);
        }
        catch (Exception exception) when (span.Fail(exception))
        {
            throw;
        }
    }

    private async Task<(TAnswer Answer, long LastChange, Receipt? Receipt)> OrderAsync<TAnswer>(
        IQuery<TAnswer> query, bool withReceipt, CancellationToken cancellation)
    {
        var bytes = BytesOf(query);
        var (answer, receipt) = await WindowsOf(query).OrderedReads.RunAsync(
            () => _submitter.SubmitAsync(bytes, query.GetType().Name, Patience, withReceipt, CancellationToken.None),
            Patience,
            cancellation);
        var body = Responses.BodyOf(answer, query, _client);
        return body.Length < 8
            ? throw Responses.NotTyped()
            : (TypedJson.ReadLeniently<TAnswer>(body.Span[8..]), BinaryPrimitives.ReadInt64BigEndian(body.Span), receipt);
    }

    private (ReadWindow Queries, ReadWindow OrderedReads, ReadWindow OwnQueries) WindowsOf(object query) => _windows.GetOrAdd(
        query.GetType(),
        static (_, runtime) => (
            new ReadWindow(ReadWindow.MinOfQueries, int.MaxValue, runtime.Time, runtime),
            new ReadWindow(ReadWindow.MinOfOrderedReads, ReadWindow.MaxOfOrderedReads, runtime.Time, runtime),
            new ReadWindow(ReadWindow.OwnQueries, ReadWindow.OwnQueries, runtime.Time, runtime)),
        ClientCapabilities.Of(_client).Runtime);

    private void Admit()
    {
        if (_sender is not { IsCaller: true })
            Users?.Admit();
    }

    private byte[] BytesOf(object query) => [(byte)RequestKind.Query, .. Calls.Of(query, _client)];

    private async Task<T> ForUserAsync<TRequest, T>(
        TRequest request, Func<TRequest, Task<T>> send, CancellationToken cancellation, bool isNamed = false, bool isOwn = false)
        where TRequest : class
    {
        Admit();
        if (!UserRequests.MayHaveUser(request))
            return await send(request);
        var sender = _sender ?? (Users is null ? null : new Sender(Users.CurrentName(), IsCaller: true));
        var capabilities = ClientCapabilities.Of(_client);
        var users = sender is { Name: null } ? null
            : isOwn ? await capabilities.UsersOfOwnReplica(cancellation)
            : await _submitter.UsersAsync(Patience, isNamed, cancellation);
        var named = (TRequest)UserRequests.Named(request, sender, users);
        return await (sender is null ? send(named) : UserRequests.SendAsync(named, send));
    }
}
