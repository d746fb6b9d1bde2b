using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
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
public abstract partial class TypedStateMachine
    : IStateMachine, IStoredMachine, IExplainedMachine, IInspectedMachine, ITimedMachine, IVersionedMachine, IChangeFeed
{
    internal const long DefaultMaxStoredResponseBytes = 1024 * 1024 * 1024;

    private const int MaxDetailLength = 1000;

    private readonly EntryStore _store = new(
        KeyValueFormat.Instance, [0, (byte)OwnEntry.UnnamedResponse], [0, (byte)OwnEntry.NamedResponse], [0, (byte)OwnEntry.Change]);

    private readonly StoredResponses _responses;
    private readonly ChangeEncoding _changes;
    private readonly TypedViews _views;
    private readonly RequestLabels _labels;

    // A copy of the stored counters, read at the start of each request.
    private Clock _clock;
    private CommandContext _context;
    private EpochOwners _owners = EpochOwners.None;
    private int _ids;
    private bool _hasReadNow;
    private bool _isOrdered;
    private uint _writesChecksum;

    // Read by the host's thread. Version 0 means unknown.
    private volatile int _lastVersion;
    private long _nextTimer = Clock.Never;

    /// <summary>Finds the methods and tables.</summary>
    /// <exception cref="InvalidOperationException">A method, field or record cannot be replicated; the message names it.</exception>
    protected TypedStateMachine()
    {
        State = new CommandStore(_store);
        Writes = new WriteCheck(this);
        _responses = new StoredResponses(_store);
        Declarations = new Declarations(this);
        _changes = new ChangeEncoding(Declarations);
        _views = new TypedViews(this, _store);
        _labels = new RequestLabels(GetType().Name, Declarations);
    }

    /// <summary>The latest version of the rules that this binary supports. Override it with a constant.</summary>
    public virtual int LatestVersion => 1;

    /// <inheritdoc/>
    public virtual string StateMachineName => MachineNames.Typed;

    EntryStore IStoredMachine.Store => _store;

    // A typed command takes about as long as 128 bytes of short key-value commands.
    int IStoredMachine.CommandWeight => 128;

    bool IStoredMachine.StoresResponses => true;

    MachineViews IInspectedMachine.Views => _views;

    internal CommandStore State { get; }

    internal Declarations Declarations { get; }

    internal WriteCheck Writes { get; }

    internal int RulesVersion => Math.Max(1, _clock.Version);

    internal bool IsFormat2 => _clock.IsFormat2;

    internal bool IsFormat4 => _clock.IsFormat4;

    internal JsonRules JsonRules => new(RulesVersion, FillsLists: _clock.IsFormat3);

    /// <summary>Simulations lower it, so that their small tables take several blocks.</summary>
    internal virtual int StepBytes => RowWalk.StepBytes;

    /// <summary>What the last request or timer did, which its response does not show. Not replicated.</summary>
    internal (bool WasRepeated, long? Change) LastRun { get; private set; }

    /// <summary>Called with the name and the exception of each request that fails.</summary>
    internal Action<string, Exception>? Failed { get; set; }

    Exception? IExplainedMachine.LastFailure => LastFailure;

    IRequestLabels IExplainedMachine.Labels => _labels;

    private Exception? LastFailure { get; set; }

    private bool IsMigrating => _clock.Phase == VersionPhase.Migrating;

    /// <summary>The time of the command's block, with millisecond precision. In a query it is the time of the last command.</summary>
    /// <remarks>A <c>ReadAsync</c> whose query uses it is ordered like a command, which is slower, and gets its own block's time.</remarks>
    protected DateTimeOffset Now
    {
        get
        {
            _hasReadNow = true;
            return DateTimeOffset.FromUnixTimeMilliseconds(_clock.Time);
        }
    }

    /// <summary>The active version of the rules. In a query it is the version of the last command.</summary>
    protected int Version => RulesVersion;

    /// <summary>The client's grant. To check who is calling, compare its <see cref="ClientGrant.Owner"/>, never its name alone.</summary>
    /// <remarks>
    /// Null in timers, in <see cref="Begin"/>, and on chains without authorities. In typed format 1 it is also null in queries sent with
    /// <c>QueryAsync</c>.
    /// </remarks>
    protected ClientGrant? Caller { get; private set; }

    /// <summary>The current members: the owners that have an authority in this epoch, sorted by name.</summary>
    /// <remarks>
    /// Timers, migrations and <see cref="Begin"/> see them too. The list is empty on chains without authorities.
    /// </remarks>
    protected IReadOnlyList<ChainOwner> ChainOwners => _owners.Current;

    /// <summary>
    /// The limit of the responses that are stored for retries, from typed format 2: 1 GiB by default. It is part of the rules, so the value
    /// for a version that has been active must never change. For commands with a request id, a chain's
    /// <see cref="ProtocolLimits.ResponseQuota"/> replaces it.
    /// </summary>
    /// <param name="version">The version of the rules.</param>
    public virtual long MaxStoredResponseBytesIn(int version) => DefaultMaxStoredResponseBytes;

    string? IStateMachine.WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery)
    {
        var request = Envelope.Read(command);
        if (request.Kind == RequestKind.Tick)
            return null;
        var lack = grant.WhyLacksRight(isQuery: !request.IsCommand);
        // An ordered request is checked when it runs: only then is its version known.
        return lack is not null || !isQuery ? lack : WhyNotQuery(grant, request);
    }

    void IStateMachine.Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

    IStateSnapshot IStateMachine.BeginSnapshot() => _store.BeginSnapshot();

    void IStateMachine.Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);

    void IStateMachine.Restore(Stream snapshot) => _store.Restore(snapshot);

    Digest IStateMachine.Digest() => _store.Digest();

    bool IStoredMachine.IsRead(ReadOnlySpan<byte> command) => command is [(byte)RequestKind.Query, ..];

    bool IStoredMachine.IsTick(ReadOnlySpan<byte> command) => command is [(byte)RequestKind.Tick];

    void IStoredMachine.AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
    {
    }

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
            throw new Refusal(code.ToString());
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
            throw new Refusal(code.ToString()) { Detail = message[..Math.Min(message.Length, MaxDetailLength)] };
    }

    /// <summary>Finds one of the <see cref="ChainOwners"/> by its exact name or id; null if it is not a member, or has left.</summary>
    protected ChainOwner? FindChainOwner(string nameOrId)
    {
        ArgumentNullException.ThrowIfNull(nameOrId);
        return _owners.Find(nameOrId);
    }

    /// <summary>Generates an id that is the same on all replicas. A leader can predict it, so do not use it as a secret.</summary>
    protected Guid NewId()
    {
        RequireCommand();
        Span<byte> seed = stackalloc byte[Digest.Size + 4];
        _context.FillRandom(seed[..Digest.Size]);
        BinaryPrimitives.WriteInt32BigEndian(seed[Digest.Size..], _ids++);
        SHA256.HashData(seed, seed);
        // Version 8 and the variant of RFC 9562.
        seed[6] = (byte)((seed[6] & 0x0f) | 0x80);
        seed[8] = (byte)((seed[8] & 0x3f) | 0x80);
        return new Guid(seed[..16], bigEndian: true);
    }

    /// <summary>
    /// Sets a timer. Its command runs at the start of the first block whose time has reached the due time and is later than
    /// <see cref="Now"/>. So a periodic timer that is behind catches up by only one period per block, unless it skips the missed periods.
    /// </summary>
    protected void Schedule<TAnswer>(DateTimeOffset at, ICommand<TAnswer> command) => AddTimer(at, command);

    /// <summary>Sets a timer like <see cref="Schedule"/>, and returns the id that <see cref="CancelTimer"/> needs.</summary>
    protected TimerId ScheduleCancelable<TAnswer>(DateTimeOffset at, ICommand<TAnswer> command)
    {
        // The due time is rounded up to a millisecond, and must still fit into a DateTimeOffset.
        var latest = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        return new(DateTimeOffset.FromUnixTimeMilliseconds(AddTimer(at < latest ? at : latest, command)), _clock.Timers);
    }

    /// <summary>Cancels a timer; false if it has already run or been canceled.</summary>
    protected bool CancelTimer(TimerId timer)
    {
        ArgumentNullException.ThrowIfNull(timer);
        RequireCommand();
        var key = OwnKeys.Of(timer);
        if (!State.Contains(key))
            return false;
        State.Delete(key);
        return true;
    }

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

    /// <summary>
    /// On chains with authorities, returns a reason to deny a request that the grant's rights would allow; by default null.
    /// </summary>
    /// <param name="grant">The client's grant.</param>
    /// <param name="request">A command, a query, or <see cref="ReadChanges"/>. Tables may be read.</param>
    protected virtual string? WhyDenied(ClientGrant grant, object request) => null;

    /// <summary>On chains with authorities, limits what the replicas show a client of the change feed; by default null.</summary>
    /// <remarks>
    /// The filter may read tables, but sees their current rows, not those at the time of the change. An exception fails the subscription.
    /// </remarks>
    /// <param name="grant">The client's grant.</param>
    /// <returns>Null to show everything, which a grant with a scope is denied. A filter must take the scope into account itself.</returns>
    protected virtual ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;

    /// <summary>Returns the due time.</summary>
    private long AddTimer(DateTimeOffset at, object command)
    {
        ArgumentNullException.ThrowIfNull(command);
        RequireCommand();
        var replacements = Utf8TextEncoder.Replacements;
        var call = Envelope.Call(command, RulesVersion, IsFormat2);
        var hasInvalidText = Utf8TextEncoder.Replacements != replacements;
        if (call.Length > MaxResponseBytes)
            throw new InvalidOperationException($"The timer's command has {call.Length} bytes, and may have {MaxResponseBytes}.");
        Writes.Check(command, Envelope.JsonOf(call), StoredType.Of(command.GetType(), JsonRules), hasInvalidText);
        if (TryRead(call, isQuery: false) is null)
            throw new InvalidOperationException($"Version {RulesVersion} has no method Apply({command.GetType().Name}) that reads it.");
        // The timer is due at least 1 ms from now. Otherwise a timer that reschedules itself would never let the block finish.
        var due = Math.Max(_clock.Time + 1, at.ToUnixTimeMilliseconds() + (at.UtcTicks % TimeSpan.TicksPerMillisecond > 0 ? 1 : 0));
        State.Put(OwnKeys.Of(OwnEntry.Timer, due, OwnKeys.BytesOf(++_clock.Timers)), call);
        _clock.NextTimer = Math.Min(_clock.NextTimer, due);
        return due;
    }

    private void RequireCommand()
    {
        if (!State.IsCommand)
            throw new InvalidOperationException("Only a command can make identifiers and set timers.");
    }

    [SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "It never leaves the state machine.")]
    private sealed class Refusal(string code) : Exception(code)
    {
        public string? Detail { get; init; }
    }
}
