using System.Collections.Immutable;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>New addresses that an operator gives to replicas and observers, such as <c>0=a.example,1=b.example:22000</c>.</summary>
/// <remarks>They name no keys, so they also apply to nodes of epochs that the reader has yet to learn. Immutable.</remarks>
internal sealed class ReplicaMoves
{
    private readonly ImmutableSortedDictionary<ReplicaId, Target> _targets;

    private ReplicaMoves(ImmutableSortedDictionary<ReplicaId, Target> targets) => _targets = targets;

    public static ReplicaMoves None { get; } = new(ImmutableSortedDictionary<ReplicaId, Target>.Empty);

    public bool IsEmpty => _targets.IsEmpty;

    public IEnumerable<ReplicaId> Replicas => _targets.Keys;

    public IEnumerable<string> Hosts => _targets.Values.Select(target => target.Host);

    /// <summary>The entries as <see cref="Parse"/> reads them.</summary>
    public IEnumerable<string> Entries =>
        _targets.Select(entry => string.Create(CultureInfo.InvariantCulture, $"{entry.Key.Index}={entry.Value}"));

    /// <exception cref="ConfigurationProblemException">An entry is invalid. The message names <paramref name="source"/>.</exception>
    public static ReplicaMoves Parse(string source, IEnumerable<string> entries)
    {
        var targets = None._targets;
        foreach (var entry in entries)
        {
            if (entry.Split('=') is not [var number, var text] || Target.TryParse(text) is not { } target
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var index) || index > EpochRules.MaxReplica)
            {
                throw new ConfigurationProblemException(
                    $"{source} has '{GivenText.Shown(entry)}'; allowed: I=HOST or I=HOST:PORT, with a replica's number, the ASCII name or "
                    + $"IP address at which others reach it, and a base port up to {PortPlan.MaxBasePort}");
            }

            var replica = new ReplicaId(index);
            if (targets.ContainsKey(replica))
                throw new ConfigurationProblemException($"{source} names replica {index} twice");
            targets = targets.Add(replica, target);
        }

        return new ReplicaMoves(targets);
    }

    /// <summary>Returns the node with its new address, if it has one.</summary>
    public Validator Apply(Validator node) => _targets.TryGetValue(node.Replica, out var to)
        ? node with { Address = new(to.Host, to.BasePort is { } port ? PortPlan.From(port).Of(0) : node.Address.Ports) }
        : node;

    /// <summary>Adds later moves. One without a port keeps the port of the earlier one.</summary>
    public ReplicaMoves Then(ReplicaMoves later) => new(_targets.SetItems(later._targets.Select(entry => KeyValuePair.Create(
        entry.Key, entry.Value with { BasePort = entry.Value.BasePort ?? _targets.GetValueOrDefault(entry.Key)?.BasePort }))));

    public ReplicaMoves Only(IEnumerable<ReplicaId> replicas) => new(_targets.RemoveRange(Replicas.Except(replicas)));

    /// <summary>The moves that change the address of one of these nodes.</summary>
    public ReplicaMoves NotListedIn(EpochTerms terms) => Only(terms.Nodes.Where(node => Apply(node) != node).Select(node => node.Replica));

    /// <summary>Writes the addresses into a draft that has no approvals yet.</summary>
    /// <exception cref="ConfigurationProblemException">The draft lacks a named node, or becomes invalid.</exception>
    public NextEpoch ListIn(NextEpoch draft, EpochConfiguration current)
    {
        if (IsEmpty)
            return draft;
        var terms = draft.Configuration.Terms;
        if (Replicas.Except(terms.Nodes.Select(node => node.Replica)).ToList() is [var unknown, ..])
            throw new ConfigurationProblemException($"{unknown} cannot move, because the next epoch has only {EpochReview.NodesOf(terms)}");
        return NextEpoch.After(
            current, terms with { Validators = [.. terms.Validators.Select(Apply)], Observers = [.. terms.Observers.Select(Apply)] });
    }

    private sealed record Target(string Host, int? BasePort)
    {
        public static Target? TryParse(string text)
        {
            var target = HostNames.TryParse(text, out var host, out _) ? new Target(host, BasePort: null)
                : HostNames.TryParseEndPoint(text, out host, out var port, out _) && port <= PortPlan.MaxBasePort ? new Target(host, port)
                : null;
            // An address notice holds only ASCII.
            return HostNames.IsAnyAddress(host) || !System.Text.Ascii.IsValid(host) ? null : target;
        }

        public override string ToString() => BasePort is { } port ? HostNames.WithPort(Host, port) : Host;
    }
}
