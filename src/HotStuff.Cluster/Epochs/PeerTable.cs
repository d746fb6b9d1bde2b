using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Who may speak with which key and why, and where to find them. Immutable, and derived from a <see cref="Membership"/> alone
/// (docs/internals/recovery-and-epochs.md, "Who may speak with which key").
/// </summary>
internal sealed class PeerTable
{
    private readonly Dictionary<ReplicaId, Row> _rows;

    public PeerTable(Membership known)
    {
        EpochConfiguration?[] ahead = [known.Next, known.Prepared, known.Certified?.Latest, BeforeCertified(known)];
        var rows = known.Totals.Validators.Concat(known.Totals.Observers)
            .Union(ahead.SelectMany(epoch => epoch?.Terms.Nodes ?? []).Select(node => node.Replica))
            .Select(replica => new Row(replica, RoleOf(known, replica), KeysOf(known, replica), LinkOf(known, replica)))
            .OrderBy(row => (row.Role, row.Replica))
            .ToList();
        _rows = rows.ToDictionary(row => row.Replica);
        Linked = [.. rows.Select(row => row.Link).OfType<Validator>()];
        Observers = new([.. rows.Where(row => row.Role == Role.Observer).Select(row => row.Replica)], known.Latest.Observers.Length);
    }

    private enum Role
    {
        Validator,
        Observer,

        /// <summary>Only an epoch that this node has neither accepted nor invited lists the peer.</summary>
        None,
    }

    /// <summary>The nodes to keep links with, at their expected addresses. This node may be among them.</summary>
    public ImmutableArray<Validator> Linked { get; }

    /// <summary>The past, current and proposed observers. One whose promotion is proposed counts as an invited validator.</summary>
    public ObserverNodes Observers { get; }

    /// <summary>Whether a message may name a replica: a past, current or proposed validator or observer.</summary>
    public bool MaySpeak(ReplicaId replica) => _rows.TryGetValue(replica, out var row) && row.Role != Role.None;

    /// <summary>A replica's accepted keys, each with the first reason that applies.</summary>
    public ImmutableArray<AcceptedKey> KeysOf(ReplicaId replica) => _rows.TryGetValue(replica, out var row) ? row.Keys : [];

    private static Role RoleOf(Membership known, ReplicaId replica) =>
        known.Totals.Validators.Contains(replica) || known.Next?.Find(replica) is not null ? Role.Validator
        : known.Totals.Observers.Contains(replica) || known.Next?.FindObserver(replica) is not null ? Role.Observer
        : Role.None;

    private static ImmutableArray<AcceptedKey> KeysOf(Membership known, ReplicaId replica)
    {
        var keys = ValidatorKeysOf(known, replica).Append(ObserverKeyIn(known.Latest) ?? ObserverKeyIn(known.Current));
        return [.. keys.OfType<AcceptedKey>().DistinctBy(key => key.PublicKey, StringComparer.Ordinal)];

        AcceptedKey? ObserverKeyIn(EpochConfiguration epoch) =>
            epoch.FindObserver(replica) is { } node ? new(node.IdentityKey, KeyReason.Observer, epoch.ObserverIdentities!) : null;
    }

    private static AcceptedKey?[] ValidatorKeysOf(Membership known, ReplicaId replica)
    {
        var (current, latest, certified) = (known.Current, known.Latest, known.Certified?.Latest);
        if (known.Chain.Before(latest).IfAfter(current) is { } recent && (recent.Find(replica) ?? latest.Find(replica)) is not null)
        {
            return
            [
                Key(KeyReason.Recent, latest),
                Key(KeyReason.Recent, recent),
                Key(KeyReason.Prepared, known.Prepared.IfAfter(latest)),
                Key(KeyReason.Certified, certified.IfAfter(latest)),
            ];
        }

        var previous = known.Chain.Before(current);
        return
        [
            Key(KeyReason.Joining, EpochAtJoining(known))
                ?? Key(KeyReason.Current, current)
                ?? Key(KeyReason.Previous, previous)
                ?? Key(KeyReason.Latest, latest)
                ?? Key(KeyReason.Invited, known.Next),
            known.Renewing.Contains(replica) ? Key(KeyReason.Replaced, previous) : null,
            Key(KeyReason.Prepared, known.Prepared.IfAfter(current)),
            Key(KeyReason.Certified, certified.IfAfter(current)) ?? Key(KeyReason.LeftCertified, BeforeCertified(known).IfAfter(current)),
        ];

        AcceptedKey? Key(KeyReason reason, EpochConfiguration? epoch) =>
            epoch?.Find(replica) is { } node ? new(node.IdentityKey, reason, epoch.Identities) : null;
    }

    /// <summary>Until the epoch of a joining node's file begins, the peers still use the keys that it replaces.</summary>
    private static EpochConfiguration? EpochAtJoining(Membership known) =>
        known.IsValidator || known.Prepared.IfAfter(known.Current) is not { } file ? null
        : file.Epoch == known.Latest.Epoch.Next ? known.Latest
        : file;

    private static EpochConfiguration? BeforeCertified(Membership known) => known.Certified?.Before(known.Certified.Latest);

    /// <summary>An observer is linked to validators only.</summary>
    private static Validator? LinkOf(Membership known, ReplicaId replica)
    {
        var node = LinkedValidator(known, replica)
            ?? (LinkedValidator(known, known.Self) is null ? null : known.Latest.FindObserver(replica));
        return node is null ? null : known.Expected(node);
    }

    /// <summary>The latest epoch's validators may be the only live peers of a replica that is several epochs behind.</summary>
    private static Validator? LinkedValidator(Membership known, ReplicaId replica) => known.Current.Find(replica)
        ?? known.Chain.Before(known.Current)?.Find(replica)
        ?? known.Latest.Find(replica)
        ?? known.Next?.Find(replica);

    private sealed record Row(ReplicaId Replica, Role Role, ImmutableArray<AcceptedKey> Keys, Validator? Link);
}
