using System.Buffers.Binary;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>The state of a typed service as the running request sees it.</summary>
internal sealed class MachineState
{
    private readonly IServiceRules _rules;
    private readonly TypedFormats _formats;
    private Clock _clock;
    private CommandContext _context;
    private int _ids;
    private long _readAt;

    public MachineState(IServiceRules rules, Version? runtime = null)
    {
        CheckedRuntime.Require(runtime ?? Environment.Version);
        _rules = rules;
        Tables = new CommandStore(Store);
        Budget = new OperationBudget(rules, this);
        Room = new BlockRoom(this);
        Retention = new ResponseRetention(rules, this);
        _formats = new TypedFormats(this, rules);
    }

    /// <summary>The committed entries.</summary>
    public EntryStore Store { get; } = new(
        KeyValueFormat.Instance,
        [0, (byte)OwnEntry.UnnamedResponse],
        [0, (byte)OwnEntry.NamedResponse],
        [0, (byte)OwnEntry.Change],
        [0, (byte)OwnEntry.RowPart]);

    /// <summary>The entries with the request's own writes, which can be rolled back.</summary>
    public CommandStore Tables { get; }

    public OperationBudget Budget { get; }

    public BlockRoom Room { get; }

    /// <inheritdoc cref="TypedStateMachine.StepBytes"/>
    public int StepBytes => _rules.StepBytes;

    public ResponseRetention Retention { get; }

    public LossyWrites Writes { get; } = new();

    public DueWork Due { get; } = new();

    /// <summary>Null if the service has no part that tracks its rows, or the format has none.</summary>
    public IRowTracker? Tracker { get => field is not null && Format.TracksRows ? field : null; set; }

    /// <summary>A copy of the stored counters, read at the start of each request.</summary>
    public ref Clock Clock => ref _clock;

    /// <summary>The context of the last ordered request.</summary>
    public ref readonly CommandContext Context => ref _context;

    public FormatRules Format => FormatRulesOf(_clock.Format);

    public int Version => Math.Max(1, _clock.Version);

    public bool IsMigrating => _clock.Phase == VersionPhase.Migrating;

    /// <summary>Whether requests must wait, because a migration or the due timers need further blocks.</summary>
    public bool IsBusy => IsMigrating || _clock.Backlog != default;

    /// <summary>The last version whose start is complete.</summary>
    public int VersionBegun => IsMigrating ? _clock.Version - 1 : _clock.Version;

    public JsonRules JsonRules => Format.JsonIn(Version);

    public ClientGrant? Caller { get; private set; }

    public EpochOwners Owners { get; private set; } = EpochOwners.None;

    /// <inheritdoc cref="QueryContext.UsersHaveMembers"/>
    public bool UsersHaveMembers { get; set; }

    /// <summary>The user of a request that names none. With null, the members would all be the same user.</summary>
    public string? NameOfMember => !UsersHaveMembers ? null : Caller is { IsObserver: true } ? Caller.Owner : Caller?.OwnerName;

    /// <summary>Whether the request is in a block.</summary>
    public bool IsOrdered { get; private set; }

    public bool HasReadNow { get; private set; }

    /// <summary>What the last request or timer did, which its response does not show. Not replicated.</summary>
    public (bool WasRepeated, long? Change) LastRun { get; set; }

    /// <summary>Sums the writes to indexes with several keys, for a <see cref="RowWalk"/>. Only its growth is deterministic.</summary>
    public long IndexedWeight { get; set; }

    public FormatRules FormatRulesOf(int format) => _formats[format];

    /// <summary>Prepares for a query that is not in a block. One that stands in for an ordered read has a time.</summary>
    public void BeginRead(ClientGrant? caller, EpochOwners? owners, DateTimeOffset? time = null)
    {
        _clock = Clock.Read(Store);
        _readAt = time?.ToUnixTimeMilliseconds() ?? 0;
        Caller = caller;
        Owners = owners ?? EpochOwners.None;
        IsOrdered = HasReadNow = false;
    }

    /// <summary>Advances to the block's time and format. There is no caller yet, because timers and migrations come first.</summary>
    public void BeginCommand(in CommandContext context)
    {
        BeginRead(caller: null, context.EpochOwners);
        _context = context;
        UsersHaveMembers = context.UsersHaveMembers;
        _ids = 0;
        IsOrdered = true;
        var time = Math.Max(_clock.Time, context.Time?.ToUnixTimeMilliseconds() ?? 0);
        Journal.LetTimePass(ref _clock, time - _clock.Time);
        _clock.Time = time;
        var hadCursorSecret = Format.EncryptsCursors;
        TypedFormats.Raise(ref _clock, context.TypedFormat, Retention);
        if (!hadCursorSecret && Format.EncryptsCursors)
            PageCursors.CreateSecret(Store, context);
        Room.BeginCommand();
    }

    public void AdmitCaller()
    {
        Caller = _context.Grant;
        Store.ChargeCaller(_context);
        LastRun = default;
    }

    /// <summary>Whether the caller must not name this user. A timer has no caller, so the rules may give it any name.</summary>
    public bool IsStranger(string? user) => UsersHaveMembers && Caller is { } caller && user is not null && !UserNames.IsOf(caller, user);

    public void EndCommand()
    {
        _clock.Write(Store);
        Due.Publish(_clock.NextTimer, VersionBegun);
    }

    public DateTimeOffset ReadNow()
    {
        HasReadNow = true;
        return DateTimeOffset.FromUnixTimeMilliseconds(_clock.Time);
    }

    /// <summary>Unlike <see cref="ReadNow"/>, it makes a read need a block only if that block would give another answer.</summary>
    public bool HasPassed(long time)
    {
        HasReadNow |= time > _clock.Time && time <= _readAt;
        return time <= _clock.Time;
    }

    public Guid NewId()
    {
        RequireCommand();
        Span<byte> seed = stackalloc byte[Digest.Size + 4];
        _context.FillRandom(seed[..Digest.Size]);
        BinaryPrimitives.WriteInt32BigEndian(seed[Digest.Size..], _ids++);
        SHA256.HashData(seed, seed);
        // With the time first, new rows lie together, so that a checkpoint and a compaction rewrite less of their table.
        if (Format.HasIdsInTimeOrder)
            OwnKeys.BytesOf(_clock.Time).AsSpan(2).CopyTo(seed);
        // Version 7 or 8, and the variant of RFC 9562.
        seed[6] = (byte)((seed[6] & 0x0f) | (Format.HasIdsInTimeOrder ? 0x70 : 0x80));
        seed[8] = (byte)((seed[8] & 0x3f) | 0x80);
        return new Guid(seed[..16], bigEndian: true);
    }

    public void RequireCommand()
    {
        if (!Tables.IsCommand)
            throw new InvalidOperationException("Only a command can make identifiers and set timers.");
    }
}
