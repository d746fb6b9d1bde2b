using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// A state machine with a public method <c>Apply</c> for each <see cref="ICommand{TAnswer}"/>, and <c>Query</c> for each
/// <see cref="IQuery{TAnswer}"/>. All of its state is in its fields of type <see cref="Table{TKey, TRow}"/>.
/// </summary>
/// <remarks>
/// Every replica must compute the same responses and rows, so use <see cref="Now"/> and <see cref="NewId"/> instead of clocks and random
/// numbers, and do no I/O. A command that is rejected or throws changes nothing.
/// </remarks>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "Only replicas call them.")]
public abstract class TypedStateMachine
    : IStateMachine, IStoredMachine, IExplainedMachine, IInspectedMachine, ITimedMachine, IVersionedMachine, IChangeFeed, IServiceRules
{
    internal const long DefaultMaxStoredResponseBytes = 1024 * 1024 * 1024;

    private const int MaxDetailLength = 1000;

    private readonly TypedViews _views;
    private readonly RequestLabels _labels;
    private readonly UndoLog _undo;
    private readonly ChangeWriter _changes;
    private readonly FeedPages _feed;
    private readonly VersionStarter _versions;
    private readonly TimerQueue _timers;
    private readonly QueryPath _queries;
    private readonly CommandPath _commands;
    private bool? _restrictsReads;

    /// <summary>Finds the methods and tables.</summary>
    /// <exception cref="InvalidOperationException">A method, field or record cannot be replicated; the message names it.</exception>
    protected TypedStateMachine()
    {
        State = new MachineState(this);
        Declarations = new Declarations(this);
        _views = new TypedViews(this, State.Store);
        _labels = new RequestLabels(GetType().Name, Declarations);
        State.Budget.Counted = (name, operations, budget) => _labels.ReportOperations(name, operations, budget, State.Clock.Time);
        _undo = new UndoLog(State);
        _changes = new ChangeWriter(Declarations, State, _undo);
        _feed = new FeedPages(this, State);
        var handlers = new HandlerRunner(this, Declarations, State, _changes, Failures);
        _versions = new VersionStarter(this, Declarations, State, _changes, Failures, _views);
        _timers = new TimerQueue(State, handlers, _views, _labels);
        _queries = new QueryPath(this, State, handlers, _feed, new RowPages(Declarations, State, _undo));
        _commands = new CommandPath(State, _versions, _timers, handlers, _queries);
    }

    /// <summary>The latest version of the rules that this binary supports. Override it with a constant.</summary>
    public virtual int LatestVersion => 1;

    /// <inheritdoc/>
    public virtual string StateMachineName => MachineNames.Of(GetType());

    EntryStore IStoredMachine.Store => State.Store;

    // A typed command takes about as long as 128 bytes of short key-value commands.
    int IStoredMachine.CommandWeight => 128;

    bool IStoredMachine.StoresResponses => true;

    MachineViews IInspectedMachine.Views => _views;

    Exception? IExplainedMachine.LastFailure => Failures.OfLastRequest;

    IRequestLabels IExplainedMachine.Labels => _labels;

    string? IExplainedMachine.WhyNotReplicated => Declarations.WhyNotReplicated(this);

    Height IChangeFeed.LastChanged => _feed.LastChanged;

    int IServiceRules.StepBytes => StepBytes;

    internal MachineState State { get; }

    internal Declarations Declarations { get; }

    internal RuleFailures Failures { get; } = new();

    internal ChangeWriter Changes => _changes;

    internal TimerQueue TimerQueue => _timers;

    internal DueWork Due => State.Due;

    /// <summary>Simulations lower it, so that their small tables take several blocks, fill them, and have changes in parts.</summary>
    internal virtual int StepBytes => RowWalk.StepBytes;

    /// <summary>The time of the command's block, with millisecond precision. In a query it is the time of the last command.</summary>
    /// <remarks>A <c>ReadAsync</c> whose query uses it is ordered like a command, which is slower, and gets its own block's time.</remarks>
    protected DateTimeOffset Now => State.ReadNow();

    /// <summary>The active version of the rules. In a query it is the version of the last command.</summary>
    protected int Version => State.Version;

    /// <summary>The client's grant. To check who is calling, compare its <see cref="ClientGrant.Owner"/>, never its name alone.</summary>
    /// <remarks>
    /// Null in timers, in <see cref="Begin"/>, and on chains without authorities. In typed format 1 it is also null in queries sent with
    /// <c>QueryAsync</c>.
    /// </remarks>
    protected ClientGrant? Caller => State.Caller;

    /// <summary>The current members: the owners that have an authority in this epoch, sorted by name.</summary>
    /// <remarks>
    /// Timers, migrations and <see cref="Begin"/> see them too. The list is empty on chains without authorities.
    /// </remarks>
    protected IReadOnlyList<ChainOwner> ChainOwners => State.Owners.Current;

    /// <summary>
    /// The limit of the responses that are stored for retries, from typed format 2: 1 GiB by default. It is part of the rules, so the value
    /// for a version that has been active must never change. For commands with a request id, a chain's
    /// <see cref="ProtocolLimits.ResponseQuota"/> replaces it.
    /// </summary>
    /// <param name="version">The version of the rules.</param>
    public virtual long MaxStoredResponseBytesIn(int version) => DefaultMaxStoredResponseBytes;

    /// <summary>
    /// How long after its deadline the response of a command with a request id is kept: from a minute to 365 days, and a day by default.
    /// A later retry runs the command again. It is part of the rules, so the value for a version that has been active must never change.
    /// </summary>
    /// <param name="version">The version of the rules in which the command runs.</param>
    public virtual TimeSpan ResponseRetentionIn(int version) => ResponseRetention.Default;

    /// <summary>
    /// The table operations that one command, timer or query may make: 100,000 by default. A request that needs more gets
    /// <see cref="RefusalKind.Failed"/> on all replicas, and changes nothing. The budget is part of the rules, so the value for a version
    /// that has been active must never change.
    /// </summary>
    /// <remarks>
    /// Each row that is read or written counts as one operation, and each full KiB of it as one more. Migrations and <see cref="Begin"/>
    /// have no limit. Before typed format 5, neither has any request by default.
    /// </remarks>
    /// <param name="version">The version of the rules.</param>
    public virtual long MaxTableOperationsIn(int version) => State.Format.DefaultBudget;

    void IStateMachine.Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
        result.Write(_commands.Apply(context, command));

    void IStateMachine.Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => ((IStateMachine)this).Query(default, query, result);

    void IStateMachine.Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result) =>
        _queries.Answer(context, query, result);

    string? IStateMachine.WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery)
    {
        var request = Envelope.Read(command);
        if (request.Kind == RequestKind.Tick)
            return null;
        var lack = grant.WhyLacksRight(isQuery: !request.IsCommand);
        // An ordered request is checked when it runs: only then is its version known.
        return lack is not null || !isQuery ? lack : _queries.WhyDenied(grant, request);
    }

    void IStateMachine.Snapshot(IBufferWriter<byte> destination) => State.Store.Snapshot(destination);

    IStateSnapshot IStateMachine.BeginSnapshot() => State.Store.BeginSnapshot();

    void IStateMachine.Restore(ReadOnlySpan<byte> snapshot)
    {
        _undo.Clear();
        State.Store.Restore(snapshot);
        _changes.Contract.RequireOwn();
    }

    void IStateMachine.Restore(Stream snapshot)
    {
        _undo.Clear();
        State.Store.Restore(snapshot);
        _changes.Contract.RequireOwn();
    }

    Digest IStateMachine.Digest() => State.Store.Digest();

    bool IStoredMachine.IsRead(ReadOnlySpan<byte> command) => command is [(byte)RequestKind.Query, ..];

    bool IStoredMachine.IsTick(ReadOnlySpan<byte> command) => command is [(byte)RequestKind.Tick];

    void IStoredMachine.AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
    {
    }

    uint IStoredMachine.TakeWritesChecksum() => _changes.TakeChecksum() ^ State.Retention.TakeChecksum();

    uint IStoredMachine.TakeUncomparedChecksum() => _changes.TakeFeedChecksum();

    void IStoredMachine.OnRestored(Height height)
    {
        _undo.Clear();
        Due.Forget();
        _timers.Failed.Forget();
        _changes.Contract.RequireOwn();
    }

    string IStoredMachine.DescribeContract() => _changes.Contract.Describe(LatestVersion);

    string? IStoredMachine.WhyMisread(string contract, int lastVersion) => _changes.Contract.WhyMisread(contract, lastVersion);

    string? IStoredMachine.FindMisreadEntries() => new IndexCheck(Declarations, State).FindDifference();

    bool ITimedMachine.TryRead(in CommandContext next, ReadOnlySpan<byte> query, IBufferWriter<byte> result) =>
        _queries.TryRead(next, query, result);

    bool ITimedMachine.AwaitsTimer(ReadOnlySpan<byte> query, DateTimeOffset time) => _queries.AwaitsTimer(query, time);

    VersionStep IVersionedMachine.StepTowardsVersion(in CommandContext context) => _versions.StepWithoutCommand(context);

    bool IChangeFeed.FiltersFor(ClientGrant grant) => _feed.FiltersFor(grant);

    Height? IChangeFeed.WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page) =>
        _feed.WriteNextPage(topic, after, grant, page);

    void IServiceRules.Begin(int version) => Begin(version);

    IReadOnlyList<TableMigration> IServiceRules.MigrationsTo(int version) => MigrationsTo(version);

    string? IServiceRules.WhyDenied(ClientGrant grant, object request) => request is IPartRequest ofPart
        ? State.Format.WhyScopeIsDenied(grant) ?? WhyDenied(grant, ofPart.Purpose)
        : grant.Scope.Length == 0 || ScopeAllows(grant, request) ? WhyDenied(grant, request)
        : $"{grant.Name} has the scope \"{grant.Scope}\", for which the rules do not allow {request.GetType().Name} (ScopeAllows)";

    ChangeFilter? IServiceRules.ChangeFilterFor(ClientGrant grant) => ChangeFilterFor(grant);

    void IExplainedMachine.ThrowIfMigrationFailed(int sinceVersion) => Failures.ThrowIfMigrationFailed(sinceVersion);

    string IExplainedMachine.Describe(ReadOnlySpan<byte> command) => Envelope.Describe(command);

    string IExplainedMachine.DescribeResult(ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) =>
        Envelope.DescribeAnswer(command, result);

    /// <summary>Rejects the command or query if the condition holds. The client gets a <see cref="RefusedException"/>.</summary>
    /// <param name="condition">Whether to reject the request.</param>
    /// <param name="code">The reason. Its name is part of the response, so it must not change.</param>
    protected static void Refuse<TCode>([DoesNotReturnIf(true)] bool condition, TCode code)
        where TCode : struct, Enum
    {
        if (condition)
            throw new RuleRefusal(code.ToString());
    }

    /// <summary>Rejects the command or query if the condition holds, with a message for the caller.</summary>
    /// <param name="condition">Whether to reject the request.</param>
    /// <param name="code">The reason. Its name is part of the response, so it must not change.</param>
    /// <param name="message">
    /// The <see cref="RefusedException.Detail"/>, of which 1,000 characters are kept. It is part of the response, so a change needs a new
    /// version. Chains of typed format 1 omit it.
    /// </param>
    protected static void Refuse<TCode>([DoesNotReturnIf(true)] bool condition, TCode code, string message)
        where TCode : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(message);
        if (condition)
            throw new RuleRefusal(code.ToString()) { Detail = message[..Math.Min(message.Length, MaxDetailLength)] };
    }

    /// <summary>Finds one of the <see cref="ChainOwners"/> by its exact name or id; null if it is not a member, or has left.</summary>
    protected ChainOwner? FindChainOwner(string nameOrId)
    {
        ArgumentNullException.ThrowIfNull(nameOrId);
        return State.Owners.Find(nameOrId);
    }

    /// <summary>Generates an id that is the same on all replicas. A leader can predict it, so do not use it as a secret.</summary>
    /// <remarks>From typed format 5, it is a UUID of version 7: it reveals <see cref="Now"/>, and ids of later times sort later.</remarks>
    protected Guid NewId() => State.NewId();

    /// <summary>
    /// Sets a timer. Its command runs before the requests of the first block whose time has reached the due time and is later than
    /// <see cref="Now"/>. So a periodic timer that is behind catches up by only one period per block, unless it skips the missed periods.
    /// </summary>
    /// <remarks>From typed format 6, a timer that fails runs again, with pauses that double from a second to a day.</remarks>
    protected void Schedule<TAnswer>(DateTimeOffset at, ICommand<TAnswer> command) => _timers.Add(at, command);

    /// <summary>Sets a timer like <see cref="Schedule"/>, and returns the id that <see cref="CancelTimer"/> needs.</summary>
    protected TimerId ScheduleCancelable<TAnswer>(DateTimeOffset at, ICommand<TAnswer> command) => _timers.AddCancelable(at, command);

    /// <summary>Cancels a timer; false if it has ended or been canceled.</summary>
    protected bool CancelTimer(TimerId timer) => _timers.Cancel(timer);

    /// <summary>
    /// Runs once before the first command of each version, starting with version 1. It may fill tables. In typed format 2 it is a change
    /// (<see cref="Change.StartsVersion"/>), unless it is version 1 and writes nothing.
    /// </summary>
    /// <remarks>
    /// If it throws, all of its writes and timers are rolled back, and the version begins without them. The writes are held in memory
    /// until the method returns. For both reasons, rewrite the rows of clients with <see cref="MigrationsTo"/> instead.
    /// </remarks>
    protected virtual void Begin(int version)
    {
    }

    /// <summary>
    /// The migrations that run, one after the other, before <see cref="Begin"/>; by default none. From typed format 3, each block visits a
    /// limited number of rows, and requests and timers wait for the last one.
    /// </summary>
    /// <remarks>
    /// It is called in each of these blocks, so the list must depend only on the version. If a migration throws for a row, its writes for
    /// that row are rolled back, and it continues with the next.
    /// </remarks>
    /// <param name="version">The version that begins.</param>
    protected virtual IReadOnlyList<TableMigration> MigrationsTo(int version) => [];

    /// <summary>On chains with authorities, returns a reason to deny a request that the grant's rights and scope would allow.</summary>
    /// <remarks>Before typed format 6, an override also admits every scope, unless <see cref="ScopeAllows"/> denies it.</remarks>
    /// <param name="grant">The client's grant.</param>
    /// <param name="request">A command, a query, <see cref="ReadChanges"/>, or <c>UsePrivateValues</c>. Tables may be read.</param>
    protected virtual string? WhyDenied(ClientGrant grant, object request) =>
        request is ReadChanges || State.Format.NeedsScopeRule ? null : State.Format.WhyScopeIsDenied(grant);

    /// <summary>
    /// Whether a grant's <see cref="ClientGrant.Scope"/> includes a request, which must then pass <see cref="WhyDenied"/> too. By default,
    /// a scope includes nothing. It is not called for grants without a scope.
    /// </summary>
    /// <param name="grant">The client's grant.</param>
    /// <param name="request">A command, a query, or <see cref="ReadChanges"/>. Tables may be read.</param>
    protected virtual bool ScopeAllows(ClientGrant grant, object request) => !State.Format.NeedsScopeRule;

    /// <summary>
    /// On chains with authorities, decides what the replicas show a client of the change feed, and whether it may copy the tables. By
    /// default, both are denied if the rules override <see cref="WhyDenied"/>, or a query uses its <see cref="Caller"/> or its user.
    /// </summary>
    /// <remarks>
    /// The filter may read tables, but sees their current rows, not those at the time of the change. An exception fails the subscription.
    /// </remarks>
    /// <param name="grant">The client's grant.</param>
    /// <returns>Null to show everything, which a grant with a scope is denied. A filter must take the scope into account itself.</returns>
    protected virtual ChangeFilter? ChangeFilterFor(ClientGrant grant) =>
        (_restrictsReads ??= RestrictedReads.AreIn(GetType(), Declarations)) ? ChangeFilter.Missing : null;
}
