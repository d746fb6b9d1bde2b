using System.Collections.Concurrent;
using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;
using HotStuff.Storage;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>
/// Keys and addresses of this node and its peers in the current epoch. Only the consensus actor writes; any thread may read.
/// </summary>
internal sealed class NodeEpochs
{
    private readonly ReplicaId _self;
    private readonly TimeProvider _time;
    private readonly NodeSettings _settings;
    private readonly ReplicaMoves _moves;
    private readonly IReplicaStore _store;
    private readonly EpochConfiguration? _next;
    private readonly ConcurrentDictionary<ReplicaId, IIdentityKeys> _replaced = new();
    private IReplicaSigner _signer;
    private string? _keyProblem;
    private volatile EpochChain? _certified;
    private volatile EpochConfiguration _current;
    private volatile ImmutableDictionary<ReplicaId, IIdentityKeys> _identities = ImmutableDictionary<ReplicaId, IIdentityKeys>.Empty;

    private NodeEpochs(
        NodeSettings settings,
        Genesis genesis,
        IReplicaSigner signer,
        IReplicaStore store,
        KnownEpochs known,
        EpochConfiguration? next,
        int latestVersion,
        HostRuntime runtime,
        string machine)
    {
        _time = runtime.Time;
        _moves = genesis.Moves;
        Addresses = new NodeAddresses(LatestEpochOf, _time) { Expected = Expected };
        _self = signer.Replica;
        _signer = signer is ReplicaSigner own
            ? new KeyFileSigner(own, settings.KeyFile, (line, isProblem) => KeyFilesChanged?.Invoke(line, isProblem))
            {
                RenewedFile = ConfigurationFile.IsPipe(settings.KeyFile)
                    ? RenewedKeyFile.NameOf(Path.Combine(Path.GetDirectoryName(settings.GenesisFile) ?? "", $"replica-{_self.Index}.key"))
                    : null,
            }
            : signer;
        _settings = settings;
        _store = store;
        Restored = RestoredStore.LostEpochOf(store.LoadRecord());
        LatestVersion = latestVersion;
        Certificate = new OwnCertificate(genesis.ChainId, () => _signer, _time);
        var secret = settings.Ops.SecretFile is { } file ? MemberSecret.Load(file) : null;
        MemberSecurity = new ReplicaSecurity(
            settings.Tls,
            genesis.ChainId,
            new OwnCertificate(genesis.ChainId, () => _signer, _time) { Secret = secret },
            Verify,
            replicaAt: null,
            _time)
        {
            AdmitsMembersOnly = true,
            Secret = secret,
            // A secret is configured only when all members support it, and then they all support TLS too.
            MayKnowNoTls = genesis.Limits.Format.AllowsPlaintextFallback && secret is null,
        };
        ClientKeys = genesis.Limits.Format.HasSignedCommands ? new ClientKeys() : null;
        Known = known;
        // A genesis file with later epochs also serves as the epoch file of a replica that has joined or has new keys.
        _next = Known.Trusted > (next?.Epoch ?? Epoch.Genesis) ? Known.Chain.Find(Known.Trusted) : next;
        if (next is not null && next.Epoch > Known.Chain.Latest.Epoch)
            Known.Invite(next);
        Factory = new EpochFactory(settings, store, Known, SignerIn, ClientKeys, latestVersion, runtime, machine);
        _current = Known.Chain.Find(Factory.Stored())
            ?? throw new StoreException(
                "the store has blocks of an epoch but not that epoch's start, which happens after running a binary that does not support "
                + "the epoch: move the data directory away, and the replica fetches the state from the others");
        NoteIdentities();
        NoteReplaced();
    }

    public KnownEpochs Known { get; }

    /// <summary>The epoch in which the owner has restored this node with <c>--lost-chain</c>, if the process started in it.</summary>
    public Epoch? Restored { get; }

    /// <summary>The epochs that the peers' client ports have proven, if this node had to ask there.</summary>
    public Committee? ExpectedCommittee => _next?.Committee;

    public NodeAddresses Addresses { get; }

    public AddressClaims Claims { get; } = new();

    /// <summary>The draft for <see cref="InvitePending"/>. Any thread may set it.</summary>
    public EpochConfiguration? Pending { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public EpochFactory Factory { get; }

    /// <summary>Verifies clients' signatures; null where they do not sign.</summary>
    public ClientKeys? ClientKeys { get; }

    /// <summary>The latest version of the state machine's rules that this binary supports.</summary>
    public int LatestVersion { get; }

    public int VersionIn(Epoch epoch) => Known.Chain.Find(epoch)?.StateMachineVersion ?? 1;

    public int MaxFrameBytes => Known.MaxFrameBytes(_current.Epoch);

    public IReplicaSigner Signer => _signer;

    /// <summary>Called when keys in this replica's key file are replaced.</summary>
    public KeyFileLog? KeyFilesChanged { get; set; }

    public OwnCertificate Certificate { get; }

    /// <summary>Authenticates management cluster members by replica key or by the seeds' secret.</summary>
    public ReplicaSecurity MemberSecurity { get; }

    public EpochConfiguration Current => _current;

    /// <summary>Whether the latest known epoch has a response quota, or the one that this replica is prepared for.</summary>
    public bool HasResponseQuota => (Known.Chain.Latest.Limits.ResponseQuota ?? _next?.Limits.ResponseQuota) is not null;

    /// <summary>Whether another validator exists, from which this node can fetch a lost state.</summary>
    public bool HasPeers => _current.Validators.Any(validator => validator.Replica != _self);

    /// <summary>Whether this node is an observer, as far as it knows. It may not have reached the epoch that adds it yet.</summary>
    public bool IsObserver => Known.Observers().Contains(_self);

    public bool IsRemoved => Known.HasRemoved(_self);

    /// <summary>This node's identity key in the latest epoch that lists it.</summary>
    public string LatestOwnKey => (LastEntryUpTo(Known.Chain.Latest.Epoch) ?? Self).IdentityKey;

    /// <summary>The nodes' keys that may read backups. The latest epoch counts, because the store may have its state already.</summary>
    public IEnumerable<string> BackupKeys => Known.Chain.Latest.Validators.Select(node => node.IdentityKey).Append(LatestOwnKey);

    /// <summary>This replica's entry in the latest epoch it has belonged to, or else in the epoch it will join.</summary>
    public Validator Self
    {
        get
        {
            // A node with an old store may have joined and left since, and then only the epochs in between list it.
            var described = LastEntryUpTo(_current.Epoch) ?? _next?.FindNode(_self) ?? LastEntryUpTo(Known.Chain.Latest.Epoch);
            return described is not null ? Moved(described) : throw new ConfigurationProblemException(
                $"{(_signer as IEpochSigner)?.Origin ?? _settings.KeyFile}: {_self} is not a validator of this chain; "
                + "set hotstuff.next-epoch-file to the file of the epoch in which it joins");

            // Notices do not count here, because anyone can replay an old one.
            Validator Moved(Validator self) =>
                Expected(self) is var expected && _settings.MovedTo is { } host
                    ? expected with { Address = expected.Address with { Host = host } }
                    : expected;
        }
    }

    /// <summary>The linked validators and the observers, each at its own address. An observer is linked to validators only.</summary>
    public IReadOnlyList<PeerAddress> Peers
    {
        get
        {
            var latest = Known.Chain.Latest;
            var validators = Known.LinkedIn(_current.Epoch);
            var observers = validators.Any(validator => validator.Replica == _self) ? latest.Observers : [];
            var claims = validators.UnionBy(observers, node => node.Replica).Where(node => node.Replica != _self).Select(node =>
                new AddressClaim(
                    PeerAddressOf(Expected(node)), PeerAddressOf(Addresses.Present(node)), latest.FindNode(node.Replica) is not null));
            return Claims.Assign(PeerAddressOf(Self), [.. claims]);
        }
    }

    public static PeerAddress PeerAddressOf(Validator validator) =>
        new(validator.Replica, validator.Address.Host, validator.Address.Ports.Consensus);

    /// <summary>Finds the current epoch of a store that agrees with the known epochs (<see cref="StoredHistory"/>).</summary>
    /// <exception cref="HotStuffException">The stored epochs are incomplete, or none has this replica and its keys.</exception>
    public static NodeEpochs Open(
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
        var epochs = new NodeEpochs(settings, genesis, signer, store, known, next, latestVersion, runtime, machine);
        if (settings.MovedTo is { } ignored && epochs.IsObserver)
            throw SettingsReader.Refused("moved-to", ignored, "nothing, because observers cannot announce a move: use hotstuff addresses");

        return epochs;
    }

    /// <summary>
    /// Asks the other replicas for the latest epoch at start-up, if this replica's keys do not match the epochs that it knows. Peers reject
    /// replaced keys, so a replica with an empty or old store could not learn that epoch over its peer links. Without a response, the
    /// stored epochs apply.
    /// </summary>
    public async Task LookAheadAsync(Func<Task<EpochChain?>> askPeers)
    {
        if (HasOtherKeys(_current) || (_next?.Epoch > _current.Epoch && HasOtherKeys(_next)))
            _certified = await askPeers();

        bool HasOtherKeys(EpochConfiguration epoch) => epoch.Find(_self) is { } self && _signer is IEpochSigner own && !own.HasKeysOf(self);
    }

    /// <summary>Signs a notice of this replica's address.</summary>
    public AddressNotice Notice(ReplicaAddress address) =>
        AddressNotice.Create(_signer, _current.ChainId, address, Addresses.NextDateOf(_self));

    /// <summary>
    /// Verifies a validator's identity signature. A replaced key stays valid until the new one is used, because its owner needs a link to
    /// learn that the epoch has begun.
    /// </summary>
    public bool Verify(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        IsOfValidator(new IdentityProof(replica, message, signature));

    private bool IsOfValidator(IdentityProof proof)
    {
        var replica = proof.Replica;
        // A replica that is several epochs behind must not take retired keys for those of today's validators.
        var chain = Known.Chain;
        if (chain.Find(new Epoch(chain.Latest.Epoch.Number - 1)) is { } before && before.Epoch > _current.Epoch
            && (before.Find(replica) ?? chain.Latest.Find(replica)) is not null)
        {
            return IsValidIn(chain.Latest) || IsValidIn(before) || Array.Exists(
                [_next, _certified?.Latest], later => later?.Epoch > chain.Latest.Epoch && IsValidIn(later));
        }

        if (proof.IsValidWith(_identities.GetValueOrDefault(replica)))
        {
            _replaced.TryRemove(replica, out _);
            return true;
        }

        // The operator's epoch file may be ahead of the store, or its epoch may not have begun, so the keys of both epochs are accepted.
        return proof.IsValidWith(_replaced.GetValueOrDefault(replica))
            || IsValidIn(_next) || IsValidIn(_certified?.Latest) || IsValidIn(EpochLeftBy(replica));

        bool IsValidIn(EpochConfiguration? later) => later?.Epoch > _current.Epoch && proof.IsValidWith(later.Identities);
    }

    /// <summary>Also accepts observers, for links only: they may not announce addresses or join the management cluster.</summary>
    public bool VerifyPeer(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        IsOfPeer(new IdentityProof(replica, message, signature));

    private bool IsOfPeer(IdentityProof proof) =>
        proof.IsValidWith((Known.Chain.Latest.FindObserver(proof.Replica) is null ? _current : Known.Chain.Latest).ObserverIdentities)
        || IsOfValidator(proof);

    /// <summary>
    /// Accepts the identity keys of the latest verified epoch until this replica reaches that epoch; false if it already has. Callable from
    /// any thread.
    /// </summary>
    public bool AdmitKeysOf(EpochChain proven)
    {
        // An old disk can still prove the epochs that a restore gives up.
        if (proven.ForkWith(Known.Chain) is not null || (Restored == _current.Epoch && proven.Find(_current.Epoch.Next)?.Salvage is null))
            return false;
        if (proven.Latest.Epoch > (_certified?.Latest ?? _current).Epoch)
            _certified = proven;
        return proven.Latest.Epoch > _current.Epoch;
    }

    /// <summary>Returns this replica's signer for the latest verified epoch. Peers reject keys that were replaced two epochs ago.</summary>
    /// <exception cref="ConfigurationProblemException">The keys are missing.</exception>
    public IReplicaSigner LatestSigner() => _certified?.Latest is { } latest && latest.Epoch > _current.Epoch ? SignerIn(latest) : _signer;

    /// <summary>Whether a replica has a new key in this epoch, and has not used it yet.</summary>
    public bool HasOldKey(ReplicaId replica) => _replaced.ContainsKey(replica);

    /// <summary>The identity key that signed a proof; null if it is no longer accepted, and empty if only past epochs list it.</summary>
    public string? KeyOf(IdentityProof proof)
    {
        if (!IsOfPeer(proof))
            return null;
        EpochConfiguration?[] epochs = [_current, Known.Chain.Latest, _certified?.Latest, _next, Known.Next];
        return Array.Find(epochs, epoch => proof.IsValidWith(epoch?.Identities) || proof.IsValidWith(epoch?.ObserverIdentities))
            ?.FindNode(proof.Replica)?.IdentityKey ?? "";
    }

    public (CurrentEpoch Current, Replica Replica) Begin() => Factory.Create(_current.Epoch, _store.WasStoppedCleanly, isStart: true);

    public void Enter(CurrentEpoch current)
    {
        _current = current.Configuration;
        if (_certified?.ForkWith(Known.Chain) is not null)
            _certified = null;
        NoteIdentities();
        NoteReplaced();
    }

    /// <summary>Admits the new validators of the pending draft as peers. A joining replica keeps to its operator's file.</summary>
    public void InvitePending()
    {
        Known.Invite(_current.Find(_self) is null ? _next : Pending ?? _next);
        NoteIdentities();
    }

    /// <summary>Whether this replica finds the keys that it needs in a proposed epoch. No file is modified.</summary>
    public bool FindsKeysOf(EpochConfiguration next)
    {
        if (next.Find(_self) is not { } validator || _signer is not IEpochSigner own || own.HasKeysOf(validator))
            return true;
        try
        {
            var found = own.Find(next, validator, last: null);
            // Remote signers share one link, which must stay open.
            (found as KeyFileSigner)?.Dispose();
            return found is not null;
        }
        catch (ConfigurationProblemException problem)
        {
            // Report a problem only if it differs from the last one. Any client can repeat a proposal, and must not fill the log.
            if (Interlocked.Exchange(ref _keyProblem, problem.Message) != problem.Message)
                KeyFilesChanged?.Invoke(problem.Message, isProblem: true);
            return false;
        }
    }

    /// <summary>
    /// Where a node is unless it announces a move: as the genesis file's addresses say, or else the latest known epoch. A replica that is
    /// catching up must not use the addresses of the past epoch that it is in.
    /// </summary>
    private Validator Expected(Validator node)
    {
        var latest = Known.Chain.Latest;
        var listed = (_next?.Epoch > latest.Epoch ? _next.FindNode(node.Replica) : null) ?? latest.FindNode(node.Replica) ?? node;
        return _moves.Apply(node with { Address = listed.Address });
    }

    /// <summary>The latest proven epoch if it has this validator, or else the one before. Drafts do not count.</summary>
    private EpochConfiguration? LatestEpochOf(ReplicaId replica)
    {
        var chain = _certified is { } ahead && ahead.Latest.Epoch > Known.Chain.Latest.Epoch ? ahead : Known.Chain;
        EpochConfiguration?[] epochs = [chain.Latest, chain.Find(new Epoch(chain.Latest.Epoch.Number - 1))];
        return Array.Find(epochs, epoch => epoch?.Find(replica) is not null);
    }

    private IEnumerable<ReplicaId> RenewedSince(EpochConfiguration before) => before.Validators
        .Where(old => _current.Find(old.Replica) is { } now && now.IdentityKey != old.IdentityKey)
        .Select(old => old.Replica);

    private void NoteReplaced()
    {
        _replaced.Clear();
        if (Known.Chain.Find(new Epoch(_current.Epoch.Number - 1)) is not { } before)
            return;
        foreach (var replica in RenewedSince(before))
            _replaced[replica] = before.Identities;
    }

    private void NoteIdentities()
    {
        var identities = ImmutableDictionary.CreateBuilder<ReplicaId, IIdentityKeys>();
        if (Known.Next is { } next)
            Note(next);
        Note(Known.Chain.Latest);
        if (Known.Chain.Find(new Epoch(_current.Epoch.Number - 1)) is { } before)
            Note(before);
        Note(_current);
        // A joining replica's peers may have changed keys since the last epoch it knows. An observer keeps its file after that epoch.
        // Until the file's epoch begins, the peers still use the keys that it replaces. Verify always accepts the file's keys too.
        if (_next?.Epoch > _current.Epoch && _current.Find(_self) is null)
            Note(_next.Epoch == Known.Chain.Latest.Epoch.Next ? Known.Chain.Latest : _next);
        _identities = identities.ToImmutable();

        void Note(EpochConfiguration configuration)
        {
            foreach (var member in configuration.Committee.Members)
                identities[member] = configuration.Identities;
        }
    }

    /// <summary>
    /// The epoch before the latest verified one, if the replica has left with it. Those who left may be the only ones with the state.
    /// </summary>
    private EpochConfiguration? EpochLeftBy(ReplicaId replica) => _certified is { } chain && chain.Latest.Find(replica) is null
        ? chain.Find(new Epoch(chain.Latest.Epoch.Number - 1))
        : null;

    /// <summary>
    /// Finds this replica's keys for an epoch: the current ones, or the <c>.next</c> key file here or at the signer process.
    /// </summary>
    private IReplicaSigner SignerIn(EpochConfiguration configuration)
    {
        // A finished epoch needs no more signatures, and peers accept only the latest keys.
        if (_certified?.Latest is { } latest && latest.Epoch > configuration.Epoch && latest.Find(_self) is not null)
            configuration = latest;
        if (configuration.FindNode(_self) is not { } validator || _signer is not IEpochSigner own || own.HasKeysOf(validator))
            return _signer;
        // With an empty disk the replica starts in a past epoch. Until peers bring it up to date, no replica counts its signatures.
        if (configuration.Epoch < _next?.Epoch && _next.Find(_self) is { } later && own.HasKeysOf(later))
            return _signer;
        if (own.Find(configuration, validator, LastOf(own, configuration.Epoch)) is { } renewed)
        {
            (renewed as RemoteSigner)?.Link.Keys = ReplicaPublicKeys.Of(validator);
            return _signer = renewed;
        }

        throw new ConfigurationProblemException(
            $"{own.Origin}: the keys are not those of {_self} in epoch {configuration.Epoch.Number}, and the .next file beside the key "
            + $"file {(own is RemoteSigner ? "is unusable (see the signer's log) or " : "")}does not have them either; "
            + "if they are for a later epoch, set hotstuff.next-epoch-file to that epoch's file");
    }

    /// <summary>The latest earlier epoch that lists these keys, if any.</summary>
    private Epoch? LastOf(IEpochSigner keys, Epoch before)
    {
        for (var number = before.Number - 1; number >= 0; number--)
        {
            var epoch = new Epoch(number);
            if ((Known.Chain.Find(epoch) ?? _certified?.Find(epoch))?.FindNode(_self) is { } validator && keys.HasKeysOf(validator))
                return epoch;
        }

        return null;
    }

    private Validator? LastEntryUpTo(Epoch last)
    {
        for (var epoch = last.Number; epoch >= 0; epoch--)
        {
            if (Known.Chain.Find(new Epoch(epoch))!.FindNode(_self) is { } entry)
                return entry;
        }

        return null;
    }
}
