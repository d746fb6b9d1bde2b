using System.Collections.Immutable;
using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// The known epochs, possibly ahead of the replica's, and the peers they admit. Only the consensus actor writes; any thread may read.
/// </summary>
internal sealed class KnownEpochs
{
    private readonly Genesis _genesis;
    private volatile EpochChain _chain;
    private volatile Tuple<EpochChain, OwnerNames>? _names;
    private volatile EpochConfiguration? _next;
    private volatile string? _nextAsJson;
    private volatile ProtocolLimits _largest;
    private volatile ImmutableHashSet<ReplicaId> _speakers = [];
    private volatile ObserverNodes _observers = ObserverNodes.None;
    private ImmutableHashSet<ReplicaId> _everValidators = [];
    private ImmutableHashSet<ReplicaId> _everObservers = [];

    // The epochs whose frame limit no later epoch reaches, oldest first.
    private volatile (Epoch Epoch, int Bytes)[] _frameLimits = [];

    /// <summary>Follows the stored handovers from the genesis file.</summary>
    /// <exception cref="ConfigurationProblemException">A handover is invalid, or contradicts the genesis file.</exception>
    public KnownEpochs(Genesis genesis, IEnumerable<Handover> handovers)
    {
        _genesis = genesis;
        Trusted = new Epoch(genesis.Handovers.Length);
        _chain = EpochChain.TrustedBy(genesis).Merge(handovers, out var problem)
            ?? throw new ConfigurationProblemException($"the stored epochs do not follow from the genesis file: {problem}");
        _largest = genesis.Limits;
        foreach (var epoch in _chain.All)
            Note(epoch);
        NoteSpeakers();
    }

    public EpochChain Chain => _chain;

    /// <summary>The owners' names in the latest epoch. They are cached, because an export asks for each command.</summary>
    public OwnerNames Names => _chain is var chain && _names is { } cached && ReferenceEquals(cached.Item1, chain)
        ? cached.Item2
        : (_names = Tuple.Create(chain, _genesis.NamesIn(chain.Latest))).Item2;

    /// <summary>The latest epoch that the genesis file lists.</summary>
    public Epoch Trusted { get; }

    /// <summary>The genesis for this node's own clients, so that retired keys cannot lead them to another history.</summary>
    public Genesis AddTo(Genesis genesis) => genesis.Trusting(_chain.Since(Epoch.Genesis));

    /// <summary>The proposed next epoch, if any. Its new validators already follow the chain.</summary>
    public EpochConfiguration? Next => _next is { } next && next.Epoch > _chain.Latest.Epoch ? next : null;

    /// <summary><see cref="Next"/> for status replies. It is encoded once, because any client may ask for it.</summary>
    public string? NextAsJson => Next is null ? null : _nextAsJson;

    // An observer keeps its address until it is promoted. Otherwise a draft that never begins could cut it off.
    private IEnumerable<Validator> Guests => Next is not { } next ? [] : next.Validators
        .Where(validator => _chain.Latest.Find(validator.Replica) is null)
        .Select(guest => (next.Epoch == _chain.Latest.Epoch.Next ? _chain.Latest.FindObserver(guest.Replica) : null) ?? guest);

    /// <summary>The past, current and proposed observers. One whose promotion is proposed counts as an invited validator.</summary>
    public ObserverNodes Observers() => _observers;

    /// <summary>Whether a replica is a past, current or proposed validator or observer.</summary>
    public bool MaySpeak(ReplicaId replica) => _speakers.Contains(replica);

    /// <summary>
    /// Whether a node has left. It stays linked for a while, but must not learn what the others do next. The latest epoch counts, because
    /// a replica that is catching up gets today's commands while it is in an earlier one.
    /// </summary>
    public bool HasRemoved(ReplicaId replica) => _chain.Latest.HasRemoved(replica);

    /// <summary>The last block that a removed node may read, which closed its last epoch; null for any other node.</summary>
    public Height? LastHeightOf(ReplicaId replica)
    {
        var chain = _chain;
        var last = chain.Latest;
        while (last.HasRemoved(replica) && chain.Find(new Epoch(last.Epoch.Number - 1)) is { } before)
            last = before;
        return chain.History.EndOf(last.Epoch)?.Height;
    }

    /// <summary>The limits of the latest epoch, with the largest command and block sizes of any known epoch.</summary>
    public ProtocolLimits Largest => _largest;

    /// <summary>An epoch's limits; for an unknown epoch, the largest that the chain allows.</summary>
    public ProtocolLimits LimitsIn(Epoch epoch)
    {
        var chain = _chain;
        return chain.Find(epoch)?.Limits ?? chain.Latest.Limits.Largest;
    }

    /// <summary>
    /// The frame limit in an epoch. It covers later epochs, since their blocks may be fetched. Frames of earlier epochs are obsolete.
    /// </summary>
    public int MaxFrameBytes(Epoch current)
    {
        var longest = Next is { } next ? WireLimits.MaxFrameBytes(next.Limits) : 0;
        foreach (var (epoch, bytes) in _frameLimits)
        {
            if (epoch >= current)
                return Math.Max(longest, bytes);
        }

        return longest;
    }

    /// <summary>Appends the next epoch; false if the handover is not valid for it.</summary>
    public bool Follow(Handover handover)
    {
        if (_chain.Follow(handover) is not { } longer)
            return false;
        Note(longer.Latest);
        _chain = longer;
        NoteSpeakers();
        return true;
    }

    /// <summary>Replaces the invited validators; null invites none.</summary>
    public void Invite(EpochConfiguration? next)
    {
        if (next == _next)
            return;
        _nextAsJson = next is null ? null : Encoding.UTF8.GetString(EpochFile.Encode(new NextEpoch(next, []), indented: false));
        _next = next;
        NoteSpeakers();
    }

    /// <summary>
    /// The peers in an epoch: its validators, those of the previous and the latest epoch, and invited ones. The previous validators may
    /// hold the only copies of their blocks, but get no later ones.
    /// </summary>
    public IReadOnlyList<Validator> LinkedIn(Epoch epoch)
    {
        var linked = new SortedDictionary<ReplicaId, Validator>();
        // The latest epoch's validators may be the only live peers of a replica that is several epochs behind.
        foreach (var validator in _chain.Latest.Validators)
            linked[validator.Replica] = validator;
        foreach (var validator in Guests)
            linked[validator.Replica] = validator;
        foreach (var validator in _chain.Find(new Epoch(epoch.Number - 1))?.Validators ?? [])
            linked[validator.Replica] = validator;
        foreach (var validator in _chain.Find(epoch)!.Validators)
            linked[validator.Replica] = validator;
        return [.. linked.Values];
    }

    /// <summary>Adds the next epoch to what is kept about all epochs.</summary>
    private void Note(EpochConfiguration epoch)
    {
        _largest = epoch.Limits with
        {
            MaxBlockBytes = Math.Max(_largest.MaxBlockBytes, epoch.Limits.MaxBlockBytes),
            MaxCommandBytes = Math.Max(_largest.MaxCommandBytes, epoch.Limits.MaxCommandBytes),
        };
        var frameBytes = WireLimits.MaxFrameBytes(epoch.Limits);
        _frameLimits = [.. _frameLimits.Where(earlier => earlier.Bytes > frameBytes), (epoch.Epoch, frameBytes)];
        _everValidators = _everValidators.Union(epoch.Committee.Members);
        _everObservers = _everObservers.Union(epoch.Observers.Select(node => node.Replica));
    }

    private void NoteSpeakers()
    {
        var validators = _everValidators.Union(Guests.Select(node => node.Replica));
        var observers = _everObservers.Concat((Next?.Observers ?? []).Select(node => node.Replica))
            .Where(node => !validators.Contains(node)).ToImmutableHashSet();
        // The roles come first, so that no observer's message is handled like a validator's.
        _observers = new ObserverNodes(observers, _chain.Latest.Observers.Length);
        _speakers = validators.Union(observers);
    }
}
