using System.Collections.Immutable;
using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// All that a node knows about who belongs to the chain. It is immutable: a transition returns another value, with a new
/// <see cref="Table"/> and checked invariants (docs/internals/recovery-and-epochs.md, "Who may speak with which key").
/// </summary>
internal sealed record Membership
{
    private readonly Genesis _genesis;

    /// <summary>Follows the stored handovers from the genesis file. A node continues with <see cref="Start"/>.</summary>
    /// <exception cref="ConfigurationProblemException">A handover is invalid, or contradicts the genesis file.</exception>
    public Membership(Genesis genesis, IEnumerable<Handover> handovers)
    {
        _genesis = genesis;
        Chain = EpochChain.TrustedBy(genesis).Merge(handovers, out var problem)
            ?? throw new ConfigurationProblemException($"the stored epochs do not follow from the genesis file: {problem}");
        Current = Chain.Find(Epoch.Genesis)!;
        Totals = Chain.All.Aggregate(new EpochTotals(genesis.Limits), (totals, epoch) => totals.Add(epoch));
        Names = genesis.NamesIn(Latest);
        Table = new PeerTable(this);
    }

    /// <summary>This node. No epoch lists the number of an offline reader.</summary>
    public ReplicaId Self { get; private init; } = new(int.MaxValue);

    /// <summary>The epochs that this node has accepted as its history. They may be ahead of <see cref="Current"/>.</summary>
    public EpochChain Chain { get; private init; }

    /// <summary>The epoch that the replica is in.</summary>
    public EpochConfiguration Current { get; private init; }

    /// <summary>The epoch for which the operator has prepared this node. It may not have begun, or be long over.</summary>
    public EpochConfiguration? Prepared { get; private init; }

    /// <summary>The draft that <see cref="PendingDraft"/> has chosen.</summary>
    public EpochConfiguration? Pending { get; private init; }

    /// <summary>The epochs that the peers' client ports have proven, if this node had to ask there.</summary>
    public EpochChain? Certified { get; private init; }

    /// <summary>The validators that have a new key in the current epoch, and have not used it yet.</summary>
    public ImmutableHashSet<ReplicaId> Renewing { get; private init; } = [];

    public EpochTotals Totals { get; private init; }

    /// <summary>The owners' names in the latest epoch.</summary>
    public OwnerNames Names { get; private init; }

    public PeerTable Table { get; private init; }

    /// <summary><see cref="Next"/> for status replies. It is encoded once, because any client may ask for it.</summary>
    public string? NextAsJson { get; private init; }

    public EpochConfiguration Latest => Chain.Latest;

    /// <summary>The latest epoch that the genesis file lists.</summary>
    public Epoch Trusted => new(_genesis.Handovers.Length);

    /// <summary>The proposed epoch whose new validators may follow the chain. A joining replica keeps to its operator's file.</summary>
    public EpochConfiguration? Next => (IsValidator ? Pending ?? Prepared : Prepared).IfAfter(Latest);

    /// <summary>The genesis for this node's own clients, so that retired keys cannot lead them to another history.</summary>
    public Genesis RecentGenesis => _genesis.Trusting(Chain.Since(Epoch.Genesis));

    public ChainHistory History => Chain.History;

    public ObserverNodes Observers => Table.Observers;

    public bool IsValidator => Current.Committee.Contains(Self);

    /// <summary>Whether this node is an observer, as far as it knows. It may not have reached the epoch that adds it yet.</summary>
    public bool IsObserver => Observers.Contains(Self);

    /// <summary>Whether this node has left. Its links may end before it gets that epoch, so the peers' client ports count too.</summary>
    public bool IsRemoved => HasRemoved(Self) || Certified?.Latest.HasRemoved(Self) == true;

    /// <summary>Whether another validator exists, from which this node can fetch a lost state.</summary>
    public bool HasPeers => Current.Validators.Any(validator => validator.Replica != Self);

    /// <summary>This node's entry in the latest epoch it has belonged to, or else in the epoch it will join.</summary>
    /// <remarks>A node with an old store may have joined and left since, and then only the epochs in between list it.</remarks>
    public Validator? OwnEntry => OwnEntryUpTo(Current) ?? Prepared?.FindNode(Self) ?? OwnEntryUpTo(Latest);

    /// <summary>This node's identity key in the latest epoch that lists it.</summary>
    public string LatestOwnKey => (OwnEntryUpTo(Latest) ?? OwnEntry)!.IdentityKey;

    /// <summary>The nodes' keys that may read backups. The latest epoch counts, because the store may have its state already.</summary>
    public IEnumerable<string> BackupKeys => Latest.Validators.Select(node => node.IdentityKey).Append(LatestOwnKey);

    /// <summary>The frame limit covers later epochs, since their blocks may be fetched. Frames of earlier epochs are obsolete.</summary>
    public int MaxFrameBytes =>
        Math.Max(Totals.MaxFrameBytesFrom(Current.Epoch), Next is { } next ? WireLimits.MaxFrameBytes(next.Limits) : 0);

    /// <summary>Starts a node in its store's epoch. A genesis file with later epochs also serves as its epoch file.</summary>
    public Membership Start(ReplicaId self, Epoch stored, EpochConfiguration? file)
    {
        var prepared = Trusted > (file?.Epoch ?? Epoch.Genesis) ? Chain.Find(Trusted) : file;
        return Derive(this with { Self = self, Prepared = prepared }).Enter(stored);
    }

    /// <summary>Appends the next epoch, and forgets certified epochs of another history. Null if the handover is invalid.</summary>
    public Membership? Follow(Handover handover) => Chain.Follow(handover) is not { } longer ? null : Derive(this with
    {
        Chain = longer,
        Certified = Certified?.ForkWith(longer) is null ? Certified : null,
        Totals = Totals.Add(longer.Latest),
        Names = _genesis.NamesIn(longer.Latest),
    });

    /// <summary>Moves the replica to a known epoch.</summary>
    public Membership Enter(Epoch epoch)
    {
        var entered = Chain.Find(epoch) ?? throw Broken("the replica is in a known epoch");
        var renewing = (Chain.Before(entered)?.Validators ?? [])
            .Where(old => entered.Find(old.Replica) is { } now && now.IdentityKey != old.IdentityKey);
        return Derive(this with { Current = entered, Renewing = [.. renewing.Select(old => old.Replica)] });
    }

    /// <summary>Replaces the pending draft; null invites nobody.</summary>
    public Membership Invite(EpochConfiguration? draft) => Derive(this with { Pending = draft });

    /// <summary>Accepts the keys of proven epochs until the replica gets there. Null if it has, or if they are of a lost history.</summary>
    public Membership? Certify(EpochChain proven)
    {
        if (proven.ForkWith(Chain) is not null || proven.Latest.Epoch <= Current.Epoch)
            return null;
        return proven.Latest.Epoch <= Certified?.Latest.Epoch ? this : Derive(this with { Certified = proven });
    }

    /// <summary>Ends a validator's replaced key if <paramref name="key"/> is its new one.</summary>
    public Membership KeyUsed(ReplicaId replica, string key) =>
        Renewing.Contains(replica) && Table.KeysOf(replica)[0] is { Reason: not KeyReason.Recent } main && main.PublicKey == key
            ? Derive(this with { Renewing = Renewing.Remove(replica) })
            : this;

    /// <summary>An epoch's limits; for an unknown epoch, the largest that the chain allows.</summary>
    public ProtocolLimits LimitsIn(Epoch epoch) => Chain.Find(epoch)?.Limits ?? Latest.Limits.Largest;

    /// <summary>
    /// Whether a node has left. It stays linked for a while, but must not learn what the others do next. The latest epoch counts, because
    /// a replica that is catching up gets today's commands while it is in an earlier one.
    /// </summary>
    public bool HasRemoved(ReplicaId replica) => Latest.HasRemoved(replica);

    /// <summary>The last block that a removed node may read, which closed its last epoch; null for any other node.</summary>
    public Height? LastHeightOf(ReplicaId replica)
    {
        var last = Latest;
        while (last.HasRemoved(replica) && Chain.Before(last) is { } before)
            last = before;
        return History.EndOf(last.Epoch)?.Height;
    }

    /// <summary>
    /// Where a node is unless it announces a move: as the genesis file's addresses say, or else the latest known epoch. A replica that is
    /// catching up must not use the addresses of the past epoch that it is in.
    /// </summary>
    public Validator Expected(Validator node)
    {
        var listed = Prepared.IfAfter(Latest)?.FindNode(node.Replica) ?? Latest.FindNode(node.Replica) ?? node;
        return _genesis.Moves.Apply(node with { Address = listed.Address });
    }

    /// <summary>The epoch whose key may announce a validator's address: the latest proven one or the one before, never a draft.</summary>
    public EpochConfiguration? AnnouncingEpochOf(ReplicaId replica)
    {
        var chain = Certified?.Latest.Epoch > Latest.Epoch ? Certified : Chain;
        EpochConfiguration?[] epochs = [chain.Latest, chain.Before(chain.Latest)];
        return Array.Find(epochs, epoch => epoch?.Find(replica) is not null);
    }

    private static InvalidOperationException Broken(string invariant) => new($"an invariant of the membership is broken: {invariant}");

    private static string? JsonOf(EpochConfiguration? next) =>
        next is null ? null : Encoding.UTF8.GetString(EpochFile.Encode(new NextEpoch(next, []), indented: false));

    private Membership Derive(Membership changed)
    {
        var table = new PeerTable(changed);
        if (changed.Current.Epoch < Current.Epoch)
            throw Broken("the replica never returns to an earlier epoch");
        if (changed.Certified?.ForkWith(changed.Chain) is not null)
            throw Broken("all proven epochs are of one history");
        if (changed.Current.Committee.Validators.Except(table.Linked.Select(node => node.Replica)).Any())
            throw Broken("each current validator is linked");
        if (table.Linked.Any(node => !table.MaySpeak(node.Replica) || table.KeysOf(node.Replica).IsEmpty))
            throw Broken("each linked node has a role and a key");
        return changed with { Table = table, NextAsJson = changed.Next == Next ? NextAsJson : JsonOf(changed.Next) };
    }

    private Validator? OwnEntryUpTo(EpochConfiguration last)
    {
        for (var epoch = last; epoch is not null; epoch = Chain.Before(epoch))
        {
            if (epoch.FindNode(Self) is { } entry)
                return entry;
        }

        return null;
    }
}
