using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The protocol, signatures and limits of a new chain. Unset properties have the defaults of <c>hotstuff keygen</c>.</summary>
public sealed record ChainOptions
{
    private readonly int? _version;

    /// <summary>The chain that <c>hotstuff keygen</c> creates. A later release may give it newer formats.</summary>
    public static ChainOptions Default { get; } = new();

    /// <summary>The protocol variant, one of <see cref="ProtocolRules.Names"/>.</summary>
    /// <remarks><c>fast</c> is not the default, because one hung replica slows it down tenfold.</remarks>
    public string Protocol { get; init; } = "hotstuff2";

    /// <summary>The leader election, one of <see cref="LeaderElections.Names"/>; null for the default of <see cref="Protocol"/>.</summary>
    public string? Leaders { get; init; }

    /// <summary>The signature scheme, one of <see cref="SignatureSuites.Names"/>.</summary>
    public string Signatures { get; init; } = "ed25519";

    /// <summary>The limits. To change one, write <c>new ProtocolLimits { SnapshotBlocks = 100 }</c>.</summary>
    /// <remarks>The chain gets its default quotas in place of those that are null. For no limit, set a quota that nobody reaches.</remarks>
    public ProtocolLimits Limits { get; init; } = new();

    /// <summary>
    /// The named owners; by default none. Each id is the public key of an authority, which the chain gets in addition to those in
    /// <see cref="Limits"/>. A name has 1 to 32 small letters, digits and hyphens, and starts with a letter.
    /// </summary>
    /// <remarks>These owners have no replicas, so the approvers of an epoch must vouch for their new keys.</remarks>
    public IReadOnlyList<ChainOwner> Owners { get; init; } = [];

    /// <summary>
    /// Whether the chain is meant to have no authorities, so that every client has all rights. No epoch can change that. A chain with a
    /// replica on another address than loopback needs either this or authorities, such as <see cref="Owners"/>.
    /// </summary>
    public bool IsOpen { get; init; }

    /// <summary>The version of the rules with which the chain begins, by default 1. <see cref="For"/> sets it.</summary>
    public int StateMachineVersion { get => _version ?? 1; init => _version = value; }

    /// <summary>Whether <see cref="StateMachineVersion"/> was set.</summary>
    internal bool HasVersion => _version is not null;

    /// <summary>Whether a quota that is null means no limit, as after the option <c>none</c>, and not the default.</summary>
    internal bool HasExactQuotas { get; init; }

    internal string Election => Leaders ?? LeaderElections.DefaultOf(Protocol);

    /// <summary>Returns options for a chain that admits only this state machine, and begins with its latest rules.</summary>
    /// <param name="stateMachineName">Its <c>StateMachineName</c>.</param>
    /// <param name="latestVersion">Its <c>LatestVersion</c>.</param>
    public ChainOptions For(string stateMachineName, int latestVersion) =>
        this with { Limits = Limits with { StateMachine = stateMachineName }, StateMachineVersion = latestVersion };

    /// <summary>A host through which other machines would get all rights, although nobody asked for that; null if there is none.</summary>
    internal string? UnintendedOpenHost(int replicas, Func<int, ReplicaAddress> address) =>
        IsOpen || LimitsWithOwners().Authorities is not null ? null
        : Enumerable.Range(0, replicas).Select(i => address(i).Host).FirstOrDefault(host => !HostNames.IsLoopback(host));

    /// <summary>These options with the default quotas, which depend on the number of owners.</summary>
    internal ChainOptions WithQuotas() =>
        HasExactQuotas ? this : this with { Limits = LimitsWithOwners().WithDefaultQuotas(), Owners = [] };

    /// <summary>The <see cref="Limits"/> with the <see cref="Owners"/>.</summary>
    internal ProtocolLimits LimitsWithOwners() => OwnersFormat.AddTo(
        Limits, [.. from owner in Owners let id = owner.Id.ToLowerInvariant() select new ListedOwner(id, owner.Name, [id], [])]);
}
