using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

// The parameter names differ from the interface's, and must stay, because callers use named arguments.
#pragma warning disable CA1725

/// <summary>A thread-safe client session. It accepts a result once f+1 replicas agree, since at least one of them is honest.</summary>
public sealed class HotStuffClient : IHotStuffClient
{
    private const int MaxReads = 16;

    // The results of one block share a size limit. This many results of the maximum size always fit.
    private const int MaxLongReads = 4;

    private readonly ClusterConnection _connection;
    private readonly bool _expectsKeyValueStore;
    private readonly ClientCredentials? _credentials;
    private readonly SemaphoreSlim _longReads = new(MaxLongReads);

    private HotStuffClient(ClusterConnection connection, ClientOptions options) =>
        (_connection, _expectsKeyValueStore, _credentials) = (connection, options.ExpectsKeyValueStore, options.Credentials);

    /// <summary>
    /// The current session id. It can change with the first command after an idle period, and after
    /// <see cref="ClientFailure.SessionExpired"/>.
    /// </summary>
    public ClientId ClientId => _connection.Commands.Client;

    /// <inheritdoc/>
    public ClientStatistics Statistics => _connection.Commands.Statistics();

    /// <inheritdoc/>
    public int MaxCommandBytes => _connection.Links.Current.Configuration.Limits.MaxCommandBytes;

    /// <inheritdoc/>
    public ClientCapabilities Capabilities => field ??= new(this)
    {
        Runtime = _connection.Runtime,
        Limits = () => _connection.Epochs.Latest.Limits,
        Epoch = () => _connection.Epochs.Latest.Epoch,
        History = () => _connection.EpochsUpTo(_connection.Links.Latest.Epoch).All
            .LastOrDefault(epoch => epoch.Salvage is not null)?.Salvage?.Number ?? 0,
        HostsOf = member =>
        [
            .. _connection.Links.Latest.All.Where(link => _connection.Epochs.Latest.Limits.Owners.Of(link.Replica)?.Id == member)
                .Select(link => link.Target.Address.Host),
        ],
        FindNode = FindNode,
        MaxCommandBytesEver = () => _connection.Epochs.All.Max(epoch => epoch.Limits.MaxCommandBytes),
        Member = _ => Task.FromResult(_credentials is null
            ? null
            : ClientMember.Of(_credentials.Grant.AuthorityKey, [.. _connection.Epochs.All.Select(epoch => epoch.Limits)])),
        Users = _ => Task.FromResult(MemberUsers.Of(_credentials?.Grant, [.. _connection.Epochs.All.Select(epoch => epoch.Limits)])),
        TrySubscribe = (topic, after) => _connection.Subscriptions.TryOpen(topic, after, ClientId),
        StatusOfQuorum = (timeout, cancellation) =>
            _connection.Queries.StatusOfQuorumAsync(_connection.Links.Latest, timeout, cancellation),
    };

    /// <summary>Whether the latest known epoch has separate authorities.</summary>
    internal bool HasSeparateAuthorities => _connection.Epochs.Latest.Limits.Format.SeparatesAuthorities;

    /// <inheritdoc cref="ClusterConnection.WhyTooFewReplicas"/>
    internal string? WhyTooFewReplicas => _connection.WhyTooFewReplicas;

    /// <inheritdoc cref="CommandPipeline.Unanswered"/>
    internal Submit[] Unanswered => _connection.Commands.Unanswered;

    /// <summary>Connects to f+1 replicas, and keeps connecting to the others in the background.</summary>
    /// <exception cref="HotStuffClientException">
    /// Fewer than f+1 answered in time, or f+1 have another chain or protocol version.
    /// </exception>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    /// <exception cref="ConfigurationProblemException">The epoch file cannot be read, or is another chain's.</exception>
    public static async Task<HotStuffClient> ConnectAsync(ClientOptions options, CancellationToken cancellation = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(options);
        if (options.Problem() is { } problem)
            throw new ArgumentException(problem, nameof(options));

        var connection = new ClusterConnection(options);
        try
        {
            await connection.BeginAsync(cancellation);
            return new HotStuffClient(connection, options);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Connects to the replicas of a genesis file with default <see cref="ClientOptions"/>.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be read.</exception>
    /// <exception cref="HotStuffClientException">
    /// Fewer than f+1 answered in time, or f+1 have another chain or protocol version.
    /// </exception>
    public static Task<HotStuffClient> ConnectAsync(string genesisFile, CancellationToken cancellationToken = default) =>
        ConnectAsync(new ClientOptions { Genesis = Genesis.Load(genesisFile) }, cancellationToken);

    /// <summary>Requests each replica's status. It needs neither a session nor a quorum.</summary>
    /// <returns>
    /// One entry per validator of the latest epoch for which a reachable replica has a valid proof, in order; null if it did not answer in
    /// time.
    /// </returns>
    /// <exception cref="HotStuffClientException">f+1 replicas have another chain or protocol version.</exception>
    public static async Task<IReadOnlyList<NodeStatus?>> AskStatusAsync(
        Genesis genesis,
        bool includeDigest,
        TimeSpan timeout,
        TimeProvider? timeProvider = null,
        bool includeEvidence = false,
        CancellationToken cancellation = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(genesis);
        var options = new ClientOptions { Genesis = genesis, TimeProvider = timeProvider ?? HostRuntime.Default.Time };
        return (await AskStatusAsync(options, includeDigest, timeout, includeEvidence, cancellation)).Replicas;
    }

    /// <summary>Requests the current validators and their status. It needs neither a session nor a quorum.</summary>
    /// <param name="options">The genesis file, and optionally an <see cref="ClientOptions.EpochFile"/>.</param>
    /// <param name="includeDigest">Requests state digests, which are costly.</param>
    /// <param name="timeout">
    /// How long to wait for the responses. If the replicas report a later epoch than the client has verified, it waits up to the same time
    /// again for that epoch's proof, and then repeats the request.
    /// </param>
    /// <param name="includeEvidence">Requests evidence of misbehaviour.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="HotStuffClientException">f+1 replicas have another chain or protocol version.</exception>
    /// <exception cref="ConfigurationProblemException">The epoch file cannot be read, or is another chain's.</exception>
    internal static async Task<ChainStatus> AskStatusAsync(
        ClientOptions options,
        bool includeDigest,
        TimeSpan timeout,
        bool includeEvidence = false,
        CancellationToken cancellation = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(options);
        return await SlowReplicas.AskAsync(
            options.TimeProvider,
            timeout,
            bound => AskStatusWithinAsync(options, includeDigest, bound, includeEvidence, cancellation),
            status => !options.WaitsForSlowQuorum || !status.NeedsMoreTime);
    }

    private static async Task<ChainStatus> AskStatusWithinAsync(
        ClientOptions options, bool includeDigest, TimeSpan timeout, bool includeEvidence, CancellationToken cancellation)
    {
        await using var connection = new ClusterConnection(options);
        // Check after the request: connections may come up, and an epoch may begin, while it is in flight.
        var chain = await AskOnceAsync();
        if (chain.WhyOutdated is not null && await connection.WaitForProofAsync(timeout, cancellation))
            chain = await AskOnceAsync();
        return options.AsksObservers
            ? chain with { Observers = await ObserverNodeStatus.AskAsync(connection, options, chain, timeout, cancellation) }
            : chain;

        async Task<ChainStatus> AskOnceAsync()
        {
            var left = await connection.WaitForReplicasAsync(timeout, cancellation);
            var replicas = connection.Links.Latest;
            var next = connection.Links.Next;
            var asked = connection.Queries.StatusAsync(replicas, includeDigest, left, includeEvidence, cancellation);
            var followers = next is null
                ? []
                : await connection.Queries.StatusAsync(next, includeDigest: false, left, includeEvidence: false, cancellation);
            return new ChainStatus(replicas.Configuration, await asked)
            {
                Epochs = connection.Epochs,
                Addresses = connection.Addresses,
                Witnesses = WitnessedEpochs.WitnessesOf(replicas, connection.Epochs),
                IsQuorumAbsent = SlowReplicas.IsQuorumAbsent(replicas),
                LinkFailures = replicas.All.Where(link => !link.IsUp).ToDictionary(link => link.Replica, link => link.LastFailure),
                InOtherHistory =
                [
                    .. replicas.All.Where(link => replicas.IsInOtherHistory(link) || link.Claim.ForkWith(connection.Epochs) is not null)
                        .Select(link => link.Replica),
                ],
                Advice = connection.Advice,
                WhyOutdated = connection.WhyOutdated(replicas),
                Followers = next is null ? [] :
                [
                    .. next.Configuration.Validators.Select(connection.Addresses.Present)
                        .Zip(followers, (validator, status) => new Follower(validator, status))
                        .Where(follower => replicas.Configuration.Find(follower.Replica.Replica) is null),
                ],
            };
        }
    }

    /// <summary>
    /// Proposes the next epoch to all reachable validators, without a session. With only f+1 approvals, this lets its new replicas
    /// follow the chain.
    /// </summary>
    /// <remarks>The genesis file and the optional <see cref="ClientOptions.EpochFile"/> locate the validators.</remarks>
    /// <returns>One answer per current validator, in order.</returns>
    /// <exception cref="HotStuffClientException">f+1 replicas have another chain or protocol version.</exception>
    /// <exception cref="ConfigurationProblemException">The epoch file cannot be read, or is another chain's.</exception>
    internal static Task<IReadOnlyList<ProposalAnswer>> ProposeEpochAsync(
        ClientOptions options, NextEpoch next, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var change = UnsafeByteOperations.UnsafeWrap(next.ToChange(options.Genesis.Limits).Encoded);
        return SendToValidatorsAsync(options, new ProposeEpoch { Change = change }, timeout, cancellation);
    }

    /// <summary>Sends a withdrawal to all reachable validators. An answer without a problem means that the draft is withdrawn.</summary>
    internal static Task<IReadOnlyList<ProposalAnswer>> WithdrawAsync(
        ClientOptions options, Withdrawal withdrawal, TimeSpan timeout, CancellationToken cancellation = default) =>
        SendToValidatorsAsync(options, new ProposeEpoch { Withdrawal = ByteString.CopyFrom(withdrawal.Encode()) }, timeout, cancellation);

    private static async Task<IReadOnlyList<ProposalAnswer>> SendToValidatorsAsync(
        ClientOptions options, ProposeEpoch request, TimeSpan timeout, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        var last = await SlowReplicas.AskAsync(
            options.TimeProvider,
            timeout,
            bound => AskAllAsync(options, bound, SendAsync, cancellation),
            sent => !options.WaitsForSlowQuorum || sent.IsFinal);
        return last.Answers;

        async Task<(IReadOnlyList<ProposalAnswer> Answers, bool IsFinal)> SendAsync(ClusterConnection connection, TimeSpan left)
        {
            var replicas = connection.Links.Latest;
            var answers = await connection.Queries.ProposeAsync(replicas, request, left, cancellation);
            var isFinal = answers.Count(answer => answer is not null) >= replicas.Committee.Quorum || SlowReplicas.IsQuorumAbsent(replicas);
            return ([.. replicas.All.Select((link, i) => AnswerOf(link, answers[i]))], isFinal);
        }

        static ProposalAnswer AnswerOf(ReplicaLink link, EpochProposed? answer) => answer switch
        {
            null => new(link.Replica, IsReached: false, link.IsUp ? "no answer" : link.Problem),
            { Problem: "" } => new(link.Replica, IsReached: true, Problem: null),
            _ => new(link.Replica, IsReached: true, answer.Problem, (Obstacles)answer.Obstacles),
        };
    }

    internal static Task<(IReadOnlyList<AddressNotice> Notices, EpochChain Epochs)> ExchangeAddressesAsync(
        ClientOptions options, IEnumerable<AddressNotice> notices, TimeSpan timeout, CancellationToken cancellation = default) =>
        AskAllAsync<(IReadOnlyList<AddressNotice>, EpochChain)>(options, timeout, async (connection, left) =>
        {
            var encoded = notices.Select(notice => UnsafeByteOperations.UnsafeWrap(notice.Encode())).ToList();
            var answers = await connection.Queries.ExchangeAsync(connection.Links.Latest, encoded, left, cancellation);
            return ([.. answers.OfType<AddressNotices>().SelectMany(answer => answer.Encoded.Take(Committee.MaxSize))
                .Select(bytes => AddressNotice.TryDecode(bytes.Memory)).OfType<AddressNotice>()], connection.Epochs);
        }, cancellation);

    /// <summary>Submits a command and returns the result on which f+1 replicas agree.</summary>
    /// <remarks>
    /// It waits while <see cref="ClientOptions.MaxOutstanding"/> commands are in flight. Simultaneous submissions share a message.
    /// Concurrent commands execute in any order; to order two, await the first.
    /// </remarks>
    /// <param name="command">Must not change before the task completes.</param>
    /// <param name="cancellation">Stops waiting. A sent command may still execute.</param>
    /// <returns>A result with status <see cref="CommandStatus.Executed"/> or <see cref="CommandStatus.ResultForgotten"/>.</returns>
    /// <exception cref="HotStuffClientException">The command failed, or its outcome is unknown; see the reason.</exception>
    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default) =>
        _connection.Commands.SubmitAsync(command, cancellation);

    /// <inheritdoc/>
    public async Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        if (!_connection.Epochs.Latest.Limits.Format.HasReceipts)
            throw Failures.NoReceipts();
        var request = new ReceiptRequest();
        var result = await _connection.Commands.SubmitAsync(command, request, cancellationToken);
        return result.Status == CommandStatus.Executed
            ? request.Prove(command, result, _connection.EpochsUpTo(request.Epoch))
            : throw Failures.ForgottenReceipt();
    }

    /// <summary>Reads linearizably: submits a read-only command, and resubmits it if its result is lost.</summary>
    /// <remarks>Messages can be lost, and replicas keep only recent results, in limited space.</remarks>
    /// <param name="command">Must be read-only, since it may execute repeatedly. Must not change before the task completes.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>A result with status <see cref="CommandStatus.Executed"/>.</returns>
    /// <exception cref="HotStuffClientException">The read failed.</exception>
    public async Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default)
    {
        await CallerContext.LeaveAsync();
        if (await TryReadAsync(command, isLast: false, cancellation) is { } result)
            return result;

        await _longReads.WaitAsync(cancellation);
        try
        {
            for (var attempt = 2; attempt <= MaxReads; attempt++)
            {
                if (await TryReadAsync(command, attempt == MaxReads, cancellation) is { } later)
                    return later;
            }

            if (await TryReadLargeValueAsync(command, cancellation) is { } large)
                return large;
        }
        catch (HotStuffClientException failure) when (!failure.MayHaveRun)
        {
            throw Failures.AfterEarlierSend(failure);
        }
        finally
        {
            _longReads.Release();
        }

        throw Failures.Forgotten();
    }

    /// <inheritdoc/>
    public async Task<QueryResult?> TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var replicas = _connection.Links.Current;
        var result = await _connection.Queries.TryQueryLatestAsync(replicas, query, ClientId, cancellationToken);
        return result is { Height: var height } && _connection.Commands.TryNoteRead(replicas.Epoch, height) ? result : null;
    }

    /// <summary>Submits commands without an allocation for each. They execute in any order.</summary>
    /// <remarks>It completes when all are in flight, and waits for <see cref="ClientOptions.MaxOutstanding">capacity</see>.</remarks>
    /// <param name="commands">Must not change before the task completes.</param>
    /// <param name="sink">Receives exactly one outcome per command, unless the call fails before accepting any.</param>
    /// <param name="tag">Returned with each outcome.</param>
    /// <param name="cancellation">Stops waiting for capacity. Waiting commands get <see cref="ClientFailure.Canceled"/>.</param>
    /// <exception cref="HotStuffClientException">
    /// No command was accepted, because one is too long or the session has ended; or the client was disposed while commands waited.
    /// </exception>
    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellation = default) =>
        _connection.Commands.SubmitManyAsync(commands, sink, tag, cancellation);

    /// <summary>Performs a stale read: queries the replicas' current state, and returns the answer on which f+1 agree.</summary>
    /// <remarks>
    /// Other clients' latest writes may be missing. With signed commands (<c>clients</c> in the genesis file), the answer reflects all
    /// completed commands of this client, except those with the status <see cref="CommandStatus.ResultForgotten"/>. It may come from an
    /// older state than the answer to an earlier query.
    /// </remarks>
    /// <exception cref="HotStuffClientException">No f+1 replicas agreed in time, or their state machines failed.</exception>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation = default) =>
        AskAsync(min => _connection.Queries.QueryAsync(query, min, cancellation), _connection.Commands.Executed, cancellation);

    /// <summary>Performs a stale read from a state of at least the given height.</summary>
    /// <remarks>
    /// Pass, for example, another client's <see cref="QueryResult.Height"/>, or <see cref="Height.Genesis"/> for any state. Chains with
    /// unsigned commands ignore the height.
    /// </remarks>
    /// <exception cref="HotStuffClientException">No f+1 replicas agreed in time, or their state machines failed.</exception>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellation = default) =>
        AskAsync(min => _connection.Queries.QueryAsync(query, min, cancellation), _connection.Sessions.QueryHeight(atLeast), cancellation);

    /// <inheritdoc/>
    public async Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var asked = key.ToArray();
        var proof = await AskAsync(
            min => _connection.Queries.ProveAsync(asked, min, cancellationToken), _connection.Commands.Executed, cancellationToken);
        return new ProvenValue(new StateProof(proof with { Handovers = [.. _connection.EpochsUpTo(proof.Epoch).Since(Epoch.Genesis)] }));
    }

    /// <summary>Returns each replica's self-reported status, in order; null if it is disconnected or does not answer in time.</summary>
    public async Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        bool includeDigest, TimeSpan timeout, CancellationToken cancellation = default)
    {
        await CallerContext.LeaveAsync();
        var replicas = _connection.Links.Latest;
        return await _connection.Queries.StatusAsync(replicas, includeDigest, timeout, includeEvidence: false, cancellation);
    }

    /// <summary>Retries once if the replicas have forgotten the client's grant, or if a denied one has been renewed.</summary>
    private async Task<T> AskAsync<T>(Func<Height, Task<T>> ask, Height atLeast, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        var grant = _connection.Commands.Grant;
        try
        {
            return await ask(atLeast);
        }
        catch (HotStuffClientException denied) when (denied.Reason == ClientFailure.Denied)
        {
            if (!await _connection.Commands.UseGrantAgainAsync(denied, grant, cancellation))
                throw;
            // Ask again, for a state that is recent enough to include the renewed grant.
            var used = _connection.Commands.Executed;
            return await ask(used > atLeast ? used : atLeast);
        }
    }

    private static async Task<T> AskAllAsync<T>(
        ClientOptions options, TimeSpan timeout, Func<ClusterConnection, TimeSpan, Task<T>> ask, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(options);
        await using var connection = new ClusterConnection(options);
        var left = await connection.WaitForReplicasAsync(timeout, cancellation);
        // Check before the request, because a proposal itself may begin an epoch.
        if (connection.WhyOutdated(connection.Links.Latest) is not null && await connection.WaitForProofAsync(timeout, cancellation))
            left = await connection.WaitForReplicasAsync(timeout, cancellation);
        return await ask(connection, left);
    }

    private async Task<CommandResult?> TryReadAsync(ReadOnlyMemory<byte> command, bool isLast, CancellationToken cancellation)
    {
        try
        {
            return await SubmitAsync(command, cancellation) is { Status: CommandStatus.Executed } result ? result : null;
        }
        catch (HotStuffClientException exception)
            when (exception.Reason == ClientFailure.SessionExpired && _connection.Sessions.Survives(exception.Reason) && !isLast)
        {
            // The client has begun a new session.
            return null;
        }
    }

    /// <summary>
    /// A value of the key-value store can exceed a block's budget for results, but always fits the response to a query. A query that
    /// follows an empty command is linearizable too, because it sees at least that command's block.
    /// </summary>
    private async Task<CommandResult?> TryReadLargeValueAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        var isKeyValue = _connection.Epochs.Latest.Limits.StateMachine is { } name ? name == MachineNames.KeyValue : _expectsKeyValueStore;
        return isKeyValue && _connection.Sessions.CanReadByQuery(command.Span)
            && await TryReadAsync(KeyValueCommand.Noop([]), isLast: true, cancellation) is { } ordered
            ? ordered with { Result = (await QueryAsync(command, cancellation)).Result }
            : null;
    }

    /// <summary>Ends the session. Commands in flight fail with <see cref="ClientFailure.Closed"/>.</summary>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private NodePlace? FindNode(ReplicaId replica)
    {
        var epochs = _connection.Epochs;
        if (epochs.All.LastOrDefault(epoch => epoch.FindNode(replica) is not null) is not { } last)
            return null;
        var node = _connection.Links.Latest.All.FirstOrDefault(link => link.Replica == replica)?.Target ?? last.FindNode(replica)!;
        return new NodePlace(node.Address.Host, last.Limits.Owners.Of(replica)?.Id, HasLeft: last.Epoch != epochs.Latest.Epoch);
    }
}
