using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>An epoch's configuration and keys, sent to the actors when it begins.</summary>
internal sealed record CurrentEpoch(EpochConfiguration Configuration, MessageVerifier Verifier, IReplicaSigner Signer)
{
    public Committee Committee => Configuration.Committee;

    /// <summary>Whether the epoch lists other keys for this validator than it has, as when it catches up after a rotation.</summary>
    public bool LacksKeys { get; } = Signer is IEpochSigner own && Configuration.Find(Signer.Replica) is { } self && !own.HasKeysOf(self);

    /// <summary>Signs the statements of this epoch, or refuses if the keys are wrong. Connections use <see cref="Signer"/>.</summary>
    public IReplicaSigner StatementSigner => LacksKeys ? new RefusingSigner(Signer.Replica) : Signer;

    private sealed record RefusingSigner(ReplicaId Replica) : IReplicaSigner
    {
        public Signature SignShare(ReadOnlySpan<byte> statement) => Signature.None;

        public Signature Sign(ReadOnlySpan<byte> statement) => Signature.None;
    }
}

/// <summary>An unverified protocol message from another epoch.</summary>
internal sealed record OtherEpoch(ReplicaId From, ConsensusMessage Message, TrafficOwner? Owner, int Bytes) : IOwnedTraffic;

/// <summary>Updates the links after the pending draft, or a peer's address or keys, have changed.</summary>
internal sealed record RefreshPeers;

/// <summary>Creates an epoch's verifier, and a <see cref="Replica"/> recovered from the store.</summary>
internal sealed class EpochFactory(
    NodeSettings settings,
    IReplicaStore store,
    KnownEpochs known,
    Func<EpochConfiguration, IReplicaSigner> signerIn,
    IClientKeys? clients,
    int latestVersion,
    HostRuntime runtime,
    string machine = MachineNames.Other)
{
    public KnownEpochs Known => known;

    public HostRuntime Runtime => runtime;

    /// <summary>The name of the node's state machine.</summary>
    public string Machine => machine;

    /// <summary>The epoch that the replica is in, according to its last committed block and its safety record.</summary>
    public Epoch Stored()
    {
        var committed = store.FindCommitted(store.CommittedHeight)?.Epoch ?? Epoch.Genesis;
        return store.LoadRecord() is { } record && record.Epoch > committed ? record.Epoch : committed;
    }

    /// <summary>Creates the setup and the replica of an epoch.</summary>
    /// <param name="epoch">A known epoch.</param>
    /// <param name="stoppedCleanly">Whether the stored record is certainly this replica's latest.</param>
    /// <param name="isStart">Whether this is the process's first epoch.</param>
    public (CurrentEpoch Current, Replica Replica) Create(Epoch epoch, bool stoppedCleanly, bool isStart)
    {
        var chain = known.Chain.UpTo(epoch);
        var configuration = chain.Latest;
        EpochRules.RequireMachine(configuration.Limits, machine);
        if (configuration.StateMachineVersion > latestVersion)
        {
            throw new ConfigurationProblemException(
                $"epoch {epoch.Number} uses version {configuration.StateMachineVersion} of the state machine's rules, "
                + $"but this binary supports only versions up to {latestVersion}: install a newer binary");
        }

        var shares = new ShareCache();
#pragma warning disable RS0030 // The replica ignores this epoch's certificates once it knows the end.
        var verifier = MessageVerifier.Create(configuration, chain.End, shares, clients, latestVersion, machine, chain.All);
#pragma warning restore RS0030
        var current = new CurrentEpoch(configuration, verifier, signerIn(configuration));
        var opening = chain.End?.Opening ?? Block.GenesisCertificate(chain.Latest.ChainId);
        // An earlier epoch's record does not apply: nothing has been signed in this epoch yet.
        var record = store.LoadRecord() is { } last && last.Epoch == epoch ? last : null;
        var committed = store.FindCommitted(store.CommittedHeight) ?? Block.Genesis(configuration.ChainId);
        var recovered = new RecoveredState(
            record ?? SafetyRecord.Initial(opening),
            committed,
            store.Uncommitted(),
            runtime.RandomNumber())
        {
            StoppedCleanly = stoppedCleanly,
            IsBlank = store.IsBlank,
            Certificate = store.LastCertificate,
            Ancestors = RecoveredState.AncestorsOf(committed, store.Find),
        };
        var rules = ProtocolRules.Create(configuration.Protocol)
            ?? throw new ConfigurationProblemException($"protocol {configuration.Protocol} is unknown");
        var leaders = LeaderElections.Create(configuration.Leaders, configuration.Committee)
            ?? throw new ConfigurationProblemException($"leader election policy {configuration.Leaders} is unknown");
        var options = settings.ReplicaOptions(configuration.Limits) with { LacksKeys = current.LacksKeys };
        if (!isStart)
            options = options with { Pacemaker = options.Pacemaker with { StartTimeout = TimeSpan.Zero } };
        var signer = new RememberingSigner(current.StatementSigner, shares);
        var replica = new Replica(configuration.Committee, rules, leaders, signer, options, recovered);
        replica.SummarizeDrafts(change => NextEpoch.Summarize(change, configuration));
        return (current, replica);
    }
}
