using HotStuff.PrivateValues;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Holds the hosts' disks against what the rules have decided in a reference execution of the chain.</summary>
internal sealed class ValueChecks(NodeWorld world, IReadOnlyList<SimulatedHost> hosts, IReadOnlyList<Secret> secrets)
{
    // A host needs a few dozen. The rules are asked twice for most reads.
    private const int MaxRequestsPerSecond = 600;

    // What a member's contacts take.
    private const int ContactBytes = 256;

    // All decisions that any history has had.
    private readonly HashSet<(Guid Value, string Member, Decision Decision)> _ever = [];

    // The revocations after which no reader has awaited the value, at some time.
    private readonly HashSet<(Guid Value, string Member)> _settled = [];
    private readonly Dictionary<(string Member, long Second), int> _requests = [];
    private Dictionary<(Guid Value, string Member), Decision> _decisions = [];
    private (Registry Rules, ReplicatedState State)? _reference;
    private bool _isRestored;

    /// <summary>Whether the clocks have jumped beyond the time for which unused and unknown values are kept.</summary>
    public bool IsMonthLater { get; set; }

    public int Format => Rules.State.Clock.Format;

    private DateTimeOffset Now => VirtualClock.Start + world.Agenda.Now + world.Network.Jump;

    private IEnumerable<(SimulatedHost Host, Secret Secret)> Copies =>
        from host in hosts where !host.IsHostile from secret in secrets where secret.Value is not null select (host, secret);

    private Registry Rules
    {
        get
        {
            CatchUp();
            return _reference!.Value.Rules;
        }
    }

    /// <summary>Executes the new blocks, or all of them after a restore.</summary>
    public void CatchUp()
    {
        if (_reference is not var (rules, state) || (state.Last is { } last && world.Chain.Find(last.Height)?.Id != last.Id))
        {
            (_decisions, rules, _isRestored) = ([], new Registry(), _reference is not null);
            _reference = (rules, state = world.Chain.Replay(rules).First());
        }

        while (world.Chain.Find(state.Height.Next) is { } block)
        {
            state.Execute(block);
            if (block.IsEmpty)
                continue;
            _decisions = rules.ReadDecisions();
            _ever.UnionWith(_decisions.Select(row => (row.Key.Value, row.Key.Member, row.Value)));
            var delivered = secrets.Select(one => one.Value).OfType<PrivateValue>().Where(one => rules.ReadStatus(one).Undelivered.IsEmpty);
            var revoked = _decisions.Where(row => row.Value == Decision.Revoked).Select(row => row.Key).ToList();
            _settled.UnionWith(revoked.Count == 0 ? [] : delivered.SelectMany(value => revoked.FindAll(key => key.Value == value.Id)));
            // After a restore, members give up what they have already deleted.
            if (!_isRestored && secrets.FirstOrDefault(one => one.Value is { } value && IsLost(rules.ReadStatus(value))) is { } lost)
                world.Fail(Checks.KeepsValues, $"the last holder of {lost} has given it up, although a reader awaits it");
            if (world.Genesis.Limits.TypedFormat >= 6)
                CheckCosts(rules);
        }
    }

    /// <summary>Counts a request that one replica has served.</summary>
    public void Asked(ClientGrant grant)
    {
        var key = (grant.Owner, (long)world.Agenda.Now.TotalSeconds);
        if ((_requests[key] = _requests.GetValueOrDefault(key) + 1) > MaxRequestsPerSecond)
            world.Fail(Checks.OwnCosts, $"the host of {grant.OwnerName} has sent more than {MaxRequestsPerSecond} requests in a second");
    }

    /// <summary>Checks one change of a file.</summary>
    public void Changed(SimulatedHost host, byte[]? before, byte[]? after)
    {
        CatchUp();
        var (had, has, member) = (SecretsIn(before), SecretsIn(after), host.Member.Id);
        foreach (var (id, secret) in has.Except(had).Where(one => one.Secret.Sender.Id != member))
        {
            world.Count("values delivered");
            // Before typed format 6, the sender alone names the readers.
            if (!_ever.Contains((id, member, Decision.Named)) && !_ever.Contains((id, member, Decision.Granted))
                && (secret.FollowsRows || !secret.Readers.Contains(member)))
            {
                world.Fail(Checks.OnlyReadersHold, $"{host.Name} has got {secret}");
            }
        }

        foreach (var (id, secret) in had.Except(has).Where(one => !host.IsHostile && one.Id == one.Secret.Value?.Id))
        {
            world.Count("values deleted");
            var isElsewhere = hosts.Any(other => other != host && other.Member.Id == member && other.Has(secret));
            var isUnwanted = IsMonthLater && !Reads(id, member);
            var isMoved = isElsewhere && host.Running!.Holder.Role == HostRole.Leaving;
            if (!MayBeErased(secret, member) && !isUnwanted && !isMoved && !MayBeRevoked(host, secret))
                world.Fail(Checks.KeepsValues, $"{host.Name} has deleted {secret}, which nobody has erased");
        }
    }

    /// <summary>Names an erased value that is still on an honest disk.</summary>
    public string? FindLeftover()
    {
        CatchUp();
        return Copies.Where(copy => MustBeGone(copy.Secret, copy.Host.Member.Id) && copy.Host.HasTraceOf(copy.Secret))
            .Select(copy => $"{copy.Host.Name} still has {copy.Secret}").FirstOrDefault();
    }

    /// <summary>Names a value that an honest reader lacks, although an honest host has it.</summary>
    public string? FindUndelivered() => (
        from copy in Wanted()
        where !copy.Host.Has(copy.Secret)
        let holders = hosts.Where(other => other.Has(copy.Secret))
            .ToLookup(other => Rules.ReadStatus(copy.Secret.Value!).Holders.Contains(other.Member.Id))
        // A copy that a restore has set aside is the last resort, so a reader does not ask for it while a holder sends, however slowly.
        from other in holders[true].Any(one => one.IsSlow) ? holders[true] : holders[true].Concat(holders[false])
        where !other.IsHostile
        select $"{copy.Host.Name} lacks {copy.Secret}, which {other.Name} has").FirstOrDefault();

    /// <summary>Names a value that an honest reader lacks, and does not report.</summary>
    public string? FindUnreported() => Wanted()
        .Where(copy => !copy.Host.Has(copy.Secret))
        .Where(copy => copy.Host.Running?.Host.Report.Values.Any(one => one.Id == copy.Secret.Value!.Id) != true)
        .Select(copy => $"{copy.Host.Name} lacks {copy.Secret}, and does not say so").FirstOrDefault();

    /// <summary>Names a value whose time of erasure is near.</summary>
    public string? FindExpiring() => secrets.Where(secret => secret.EraseAt > Now && secret.EraseAt < Now.AddMinutes(1))
        .Select(secret => $"the end of {secret}").FirstOrDefault();

    public bool IsFiled(Secret secret)
    {
        CatchUp();
        return _decisions.ContainsKey((secret.Value!.Id, secret.Sender.Id));
    }

    private static bool IsLost(PrivateValueStatus status) => status is { Undelivered: [_, ..], Holders: [] };

    /// <summary>The copies that the active hosts should have.</summary>
    private List<(SimulatedHost Host, Secret Secret)> Wanted()
    {
        CatchUp();
        return
        [
            .. Copies.Where(copy => copy.Host.Running?.Holder.Role is null or HostRole.Active
                && Reads(copy.Secret.Value!.Id, copy.Host.Member.Id) && !MayBeErased(copy.Secret, copy.Host.Member.Id)),
        ];
    }

    private bool MayBeErased(Secret secret, string member) =>
        _ever.Contains((secret.Value!.Id, secret.Sender.Id, Decision.Erased)) || secret.MayBeErasedAt.Contains(member)
        || secret.EraseAt <= Now;

    /// <summary>A revoked holder keeps a value while a reader awaits it. The rules may grant a value to a member that gave it up.</summary>
    private bool MustBeGone(Secret secret, string member)
    {
        var isDecided = _decisions.TryGetValue((secret.Value!.Id, member), out var decision);
        var isGranted = isDecided && _ever.Contains((secret.Value.Id, member, Decision.Granted));
        var status = Rules.ReadStatus(secret.Value);
        var isGivenUp = secret.ErasedAt.Contains(member) && !isGranted && (status.Undelivered.IsEmpty || !status.Holders.Contains(member));
        return secret.EraseAt <= Now || isGivenUp || (!isDecided && IsMonthLater)
            || decision == Decision.Erased || (decision == Decision.Revoked && status.Undelivered.IsEmpty);
    }

    private bool Reads(Guid value, string member) =>
        _decisions.GetValueOrDefault((value, member), Decision.Erased) is Decision.Named or Decision.Granted;

    /// <summary>Passing a value on must not lose it, so a revoked holder may delete only what is elsewhere, or nobody awaits.</summary>
    private bool MayBeRevoked(SimulatedHost host, Secret secret) => _ever.Contains((secret.Value!.Id, host.Member.Id, Decision.Revoked))
        && (_settled.Contains((secret.Value.Id, host.Member.Id)) || hosts.Any(other => other != host && other.Has(secret)));

    private void CheckCosts(Registry rules)
    {
        // Every request waits for the timers that are due, and the rules set none.
        if (rules.Due.NextTimer != Typed.Clock.Never)
            world.Fail(Checks.OwnCosts, "a private value has set a timer");
        var gamma = world.Genesis.Limits.Owners.Named("gamma")!.Id;
        if (rules.State.Store.Ledger?.Usage().Find(usage => usage.Owner == gamma) is { Bytes: > ContactBytes and var bytes })
            world.Fail(Checks.OwnCosts, $"gamma has shared nothing, and pays for {bytes} bytes");
    }

    private List<(Guid Id, Secret Secret)> SecretsIn(byte[]? bytes)
    {
        using var file = new ValueFile(bytes is null ? null : new MemoryStream(bytes));
        return [.. file.Entries.SelectMany(entry => Find(file.SeekTo(entry.Id).Position), (entry, secret) => (entry.Id, secret))];

        IEnumerable<Secret> Find(long salt) => secrets.Where(one => bytes.AsSpan((int)salt + Commitment.SaltBytes).StartsWith(one.Marker));
    }
}
