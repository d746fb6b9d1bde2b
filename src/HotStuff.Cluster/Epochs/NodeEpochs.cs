using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Connects a node's <see cref="Membership"/> with its store, its own keys and the addresses that peers announce.</summary>
internal sealed class NodeEpochs
{
    private readonly NodeSettings _settings;

    /// <summary>Finds the current epoch of a store that agrees with the known epochs (<see cref="StoredHistory"/>).</summary>
    /// <exception cref="HotStuffException">The stored epochs are incomplete, or the settings do not fit the node's role.</exception>
    public NodeEpochs(
        NodeSettings settings,
        Genesis genesis,
        IReplicaSigner signer,
        IReplicaStore store,
        KnownEpochs known,
        EpochConfiguration? next,
        int latestVersion,
        HostRuntime runtime,
        string machine = MachineNames.Other)
    {
        _settings = settings;
        Known = known;
        LatestVersion = latestVersion;
        Keys = new NodeKeys(settings, genesis, signer, known, runtime.Time);
        Addresses = new NodeAddresses(replica => Now.AnnouncingEpochOf(replica), runtime.Time) { Expected = node => Now.Expected(node) };
        ClientKeys = ClientKeys.Of(genesis.Limits);
        Factory = new EpochFactory(settings, store, known, epoch => Keys.SignerIn(epoch, Now), ClientKeys, latestVersion, runtime, machine);
        var stored = known.Chain.Find(Factory.Stored())
            ?? throw new StoreException(
                "the store has blocks of an epoch but not that epoch's start, which happens after running a binary that does not support "
                + "the epoch: move the data directory away, and the replica fetches the state from the others");
        known.Update(now => now.Start(signer.Replica, stored.Epoch, next));
        if (settings.MovedTo is { } ignored && Now.IsObserver)
            throw SettingsReader.Refused("moved-to", ignored, "nothing, because observers cannot announce a move: use hotstuff addresses");
    }

    public KnownEpochs Known { get; }

    /// <inheritdoc cref="KnownEpochs.Now"/>
    public Membership Now => Known.Now;

    public NodeKeys Keys { get; }

    public NodeAddresses Addresses { get; }

    public AddressClaims Claims { get; } = new();

    public EpochFactory Factory { get; }

    /// <summary>Verifies clients' signatures; null where they do not sign.</summary>
    public ClientKeys? ClientKeys { get; }

    /// <summary>The latest version of the state machine's rules that this binary supports.</summary>
    public int LatestVersion { get; }

    /// <summary>This node's entry, with the address at which it listens.</summary>
    public Validator Self => SelfIn(Now);

    public static PeerAddress PeerAddressOf(Validator validator) =>
        new(validator.Replica, validator.Address.Host, validator.Address.Ports.Consensus);

    /// <summary>The linked peers, each at its own address.</summary>
    public IReadOnlyList<PeerAddress> PeersIn(Membership known)
    {
        var claims = known.Table.Linked.Where(node => node.Replica != known.Self).Select(node => new AddressClaim(
            PeerAddressOf(node),
            PeerAddressOf(Addresses.Announced(node, known.AnnouncingEpochOf(node.Replica)) ?? node),
            known.Latest.FindNode(node.Replica) is not null && (known.Next ?? known.Latest).FindNode(node.Replica) is not null));
        return Claims.Assign(PeerAddressOf(SelfIn(known)), [.. claims]);
    }

    /// <summary>
    /// Asks the other replicas for the latest epoch at start-up, if this replica's keys do not match the epochs that it knows. Peers reject
    /// replaced keys, so a replica with an empty or old store could not learn that epoch over its peer links. Without a response, the
    /// stored epochs apply.
    /// </summary>
    public async Task LookAheadAsync(Func<Task<EpochChain?>> askPeers)
    {
        var known = Now;
        if ((Keys.DifferFrom(known.Current) || Keys.DifferFrom(known.Prepared.IfAfter(known.Current))) && await askPeers() is { } proven)
            Known.Update(now => now.Certify(proven));
    }

    /// <summary>Signs a notice of this replica's address.</summary>
    public AddressNotice Notice(ReplicaAddress address) =>
        AddressNotice.Create(Keys.Signer, Now.Current.ChainId, address, Addresses.NextDateOf(Keys.Signer.Replica));

    /// <summary>Notices do not count here, because anyone can replay an old one.</summary>
    private Validator SelfIn(Membership known)
    {
        var self = known.Expected(known.OwnEntry ?? throw new ConfigurationProblemException(
            $"{(Keys.Signer as IEpochSigner)?.Origin ?? _settings.KeyFile}: {known.Self} is not a validator of this chain; "
            + "set hotstuff.next-epoch-file to the file of the epoch in which it joins"));
        return _settings.MovedTo is { } host ? self with { Address = self.Address with { Host = host } } : self;
    }
}
