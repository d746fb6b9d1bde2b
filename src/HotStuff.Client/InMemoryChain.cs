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

    public Lock Lock { get; } = new();

    public IStateMachine Machine => machine;

    public ProtocolLimits Limits => limits;

    public TimeProvider Clock => clock;

    public long Height { get; private set; }

    public int Version { get; set; } = 1;

    public int TypedFormat { get; set; } = ProtocolLimits.LatestTypedFormat;

    /// <summary>The owners that have a name, or have replaced their keys.</summary>
    public OwnerList Owners { get; private set; } = OwnerList.Empty;

    /// <summary>An owner is a member from its first client on.</summary>
    private EpochOwners EpochOwners => _access?.Owners ?? EpochOwners.None;

    private bool SeparatesAuthorities => (limits with { TypedFormat = TypedFormat }).Format.SeparatesAuthorities;

    private DateTimeOffset Now => clock.GetUtcNow() is var now && now > _time ? now : _time;

    public ClientId NextSession() => new(++_sessions);

    /// <summary>Creates the table of one client, and accepts the authority of its grant.</summary>
    public ClientTable Open(ClientId client, ClientGrant? grant)
    {
        if (grant is null)
            return new ClientTable(limits);
        Accept(grant.AuthorityKey);
        var table = new ClientTable(limits with { Authorities = null }, _access);
        table.Admit(client, grant.BoundTo(EpochOwners));
        return table;
    }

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

    /// <summary>Adds a block, and returns the context of its command.</summary>
    public CommandContext NextBlock()
    {
        Height++;
        _time = Now;
        _access?.IsSeparated = SeparatesAuthorities;
        return new CommandContext
        {
            Block = new BlockId(Digest.Of(BitConverter.GetBytes(Height))),
            Height = new Height(Height),
            Time = _time,
            Version = Version,
            EpochOwners = _access?.Owners,
            StorageQuota = limits.StorageQuota,
            ResponseQuota = limits.ResponseQuota,
            TypedFormat = TypedFormat,
        };
    }

    /// <summary>Answers a query if the client has the rights. Returns null, or the reason for denial.</summary>
    public string? Query(ClientGrant? grant, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        grant = grant?.BoundTo(EpochOwners);
        if (grant is not null && _access!.WhyNotQuery(grant, Now, machine, query) is { } denial)
            return denial;
        var context = new QueryContext { Grant = grant, EpochOwners = _access?.Owners, SeparatesAuthorities = SeparatesAuthorities };
        machine.Query(context, query, result);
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
