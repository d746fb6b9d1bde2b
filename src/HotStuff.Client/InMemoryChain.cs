using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>The state that an <see cref="InMemoryClient"/> shares with the clients of its <see cref="InMemoryClient.As"/>.</summary>
/// <remarks>Callers hold <see cref="Lock"/>.</remarks>
internal sealed class InMemoryChain(IStateMachine machine, ProtocolLimits limits, TimeProvider clock)
{
    private ClientAccess? _access;
    private DateTimeOffset _time;
    private ulong _sessions;
    private ProtocolLimits? _firstLimits;

    public Lock Lock { get; } = new();

    public IStateMachine Machine => machine;

    /// <summary>Those of a chain with signed commands. The authorities come from the clients' grants instead.</summary>
    public ProtocolLimits Limits { get; set; } = limits with { SignedCommands = true, Authorities = null };

    public TimeProvider Clock => clock;

    public long Height { get; private set; }

    /// <summary>The time of the last block; null before the first.</summary>
    public DateTimeOffset? Time => Height == 0 ? null : _time;

    public int Version { get; set; } = machine.LatestVersion;

    /// <summary>The owners that have a name, or have replaced their keys.</summary>
    public OwnerList Owners { get; private set; } = OwnerList.Empty;

    /// <summary>An owner is a member from its first client on.</summary>
    private EpochOwners EpochOwners => _access?.Owners ?? EpochOwners.None;

    private ExecutionRules Rules => new(Limits, Version, _access?.Owners)
    {
        BeginsVersionsAtOnce = true,
        UsersHaveMembers = UserNames.HaveMembers(_firstLimits ?? Limits),
    };

    /// <summary>All members count as founders.</summary>
    private ProtocolLimits Genesis => (_firstLimits ?? Limits) with { Authorities = _access?.Authorities, Owners = Owners };

    private DateTimeOffset Now => clock.GetUtcNow() is var now && now > _time ? now : _time;

    public ClientId NextSession() => new(++_sessions);

    /// <summary>Creates the table of one client, and accepts the authority of its grant.</summary>
    public ClientTable Open(ClientId client, ClientGrant? grant)
    {
        if (grant is null or { IsObserver: true })
            return new ClientTable(Limits);
        Accept(grant.AuthorityKey);
        var table = new ClientTable(Limits, _access);
        table.Admit(client, grant.BoundTo(EpochOwners));
        return table;
    }

    public ClientMember MemberOf(ClientGrant grant) => ClientMember.Of(grant.AuthorityKey, [Genesis]);

    public MemberUsers? UsersOf(ClientGrant? grant) => MemberUsers.Of(grant, [Genesis]);

    /// <summary>Lists an owner, unless it is listed already.</summary>
    public void NameOwner(string id, string name)
    {
        if (Owners.Of(id) is null)
            Owners = Owners.With(new ListedOwner(id, name, [id], []));
    }

    /// <summary>Gives an owner the key that a function derives from the number of its keys so far.</summary>
    public void ReplaceAuthority(string id, Func<int, string> keyOf)
    {
        var owner = Owners.Of(id) ?? new ListedOwner(id, id, [id], []);
        var key = keyOf(owner.Keys.Length);
        Owners = Owners.With(owner with { Keys = owner.Keys.Add(key) });
        Accept(key);
    }

    /// <summary>Adds a block with one batch of the table's client.</summary>
    public BatchResults Execute(ClientTable table, CommandBatch batch)
    {
        var height = new Height(++Height);
        _time = Now;
        _firstLimits ??= Limits;
        _access?.IsSeparated = Limits.Format.SeparatesAuthorities;
        if (table.Limits != Limits)
            table.Enter(Limits, height);
        return table.Execute(batch, machine, Rules.ForCommand(new BlockId(Digest.Of(BitConverter.GetBytes(Height))), height, _time));
    }

    /// <summary>Answers a query if the client has the rights. Returns null, or the reason for denial.</summary>
    public string? Query(ClientGrant? grant, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        grant = grant?.BoundTo(EpochOwners);
        var denial = grant is null ? null
            : grant.IsObserver ? machine.WhyDenied(grant, query, isQuery: true)
            : _access!.WhyNotQuery(grant, Now, machine, query);
        if (denial is not null)
            return denial;
        machine.Query(Rules.ForQuery(grant), query, result);
        return null;
    }

    /// <summary>Adds an authority, and removes all replaced keys.</summary>
    private void Accept(string authority)
    {
        var keys = (_access?.Authorities.Keys ?? []).Add(authority);
        var authorities = new ClientAuthorities(keys.Where(key => Owners.Of(key) is not { } owner || owner.Authority == key));
        _access ??= new ClientAccess(default, (_, _, _) => false) { Authorities = authorities };
        _access.Authorities = authorities;
        _access.Owners = new EpochOwners(authorities, Owners);
    }
}
