using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>This node's own keys and TLS certificates. Only the consensus actor switches keys; any thread may use them.</summary>
internal sealed class NodeKeys
{
    private readonly ReplicaId _self;
    private string? _keyProblem;

    public NodeKeys(NodeSettings settings, Genesis genesis, IReplicaSigner signer, KnownEpochs peers, TimeProvider time)
    {
        _self = signer.Replica;
        Signer = signer is ReplicaSigner own
            ? new KeyFileSigner(own, settings.KeyFile, (line, isProblem) => KeyFilesChanged?.Invoke(line, isProblem))
            {
                RenewedFile = ConfigurationFile.IsPipe(settings.KeyFile)
                    ? RenewedKeyFile.NameOf(Path.Combine(Path.GetDirectoryName(settings.GenesisFile) ?? "", $"replica-{_self.Index}.key"))
                    : null,
            }
            : signer;
        Certificate = new OwnCertificate(genesis.ChainId, () => Signer, time);
        var secret = settings.Ops.SecretFile is { } file ? ManagementSecret.Load(file) : null;
        ManagementSecurity = new ReplicaSecurity(
            settings.Tls,
            genesis.ChainId,
            new OwnCertificate(genesis.ChainId, () => Signer, time) { Secret = secret },
            peers.VerifyValidator,
            replicaAt: null,
            time)
        {
            AdmitsMembersOnly = true,
            Secret = secret,
        };
    }

    public IReplicaSigner Signer { get; private set; }

    /// <summary>Called when keys in this replica's key file are replaced.</summary>
    public KeyFileLog? KeyFilesChanged { get; set; }

    public OwnCertificate Certificate { get; }

    /// <summary>Authenticates management cluster members by replica key or by the seeds' secret.</summary>
    public ReplicaSecurity ManagementSecurity { get; }

    /// <summary>Whether an epoch lists other keys for this replica than those in use.</summary>
    public bool DifferFrom(EpochConfiguration? epoch) =>
        epoch?.Find(_self) is { } self && Signer is IEpochSigner own && !own.HasKeysOf(self);

    /// <summary>Whether this replica finds the keys that it needs in a proposed epoch. No file is modified.</summary>
    public bool FindsKeysOf(EpochConfiguration next)
    {
        if (next.Find(_self) is not { } validator || Signer is not IEpochSigner own || own.HasKeysOf(validator))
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

    /// <summary>Returns this replica's signer for the latest verified epoch. Peers reject keys that were replaced two epochs ago.</summary>
    /// <exception cref="ConfigurationProblemException">The keys are missing.</exception>
    public IReplicaSigner LatestSigner(Membership known) =>
        known.Certified?.Latest.IfAfter(known.Current) is { } latest ? SignerIn(latest, known) : Signer;

    /// <summary>
    /// Finds this replica's keys for an epoch: the current ones, or the <c>.next</c> key file here or at the signer process. For a past
    /// epoch it may return later keys, which then only authenticate connections (<see cref="CurrentEpoch.LacksKeys"/>).
    /// </summary>
    public IReplicaSigner SignerIn(EpochConfiguration configuration, Membership known)
    {
        // A finished epoch needs no more signatures, and peers accept only the latest keys.
        if (known.Certified?.Latest.IfAfter(configuration) is { } latest && latest.Find(_self) is not null)
            configuration = latest;
        if (configuration.FindNode(_self) is not { } validator || Signer is not IEpochSigner own || own.HasKeysOf(validator))
            return Signer;
        // With an empty disk the replica starts in a past epoch, which it only follows.
        if (known.Prepared.IfAfter(configuration)?.Find(_self) is { } later && own.HasKeysOf(later))
            return Signer;
        if (own.Find(configuration, validator, LastOf(own, configuration.Epoch, known)) is { } renewed)
        {
            (renewed as RemoteSigner)?.Link.Keys = ReplicaPublicKeys.Of(validator);
            return Signer = renewed;
        }

        throw new ConfigurationProblemException(
            $"{own.Origin}: the keys are not those of {_self} in epoch {configuration.Epoch.Number}, and the .next file beside the key "
            + $"file is missing{(own is RemoteSigner ? ", is unusable (see the signer's log)," : "")} or does not have them either; "
            + "copy the new .next file there and start again, or, "
            + "if these keys are for a later epoch, set hotstuff.next-epoch-file to that epoch's file");
    }

    /// <summary>The latest earlier epoch that lists these keys, if any.</summary>
    private Epoch? LastOf(IEpochSigner keys, Epoch before, Membership known)
    {
        for (var number = before.Number - 1; number >= 0; number--)
        {
            var epoch = new Epoch(number);
            if ((known.Chain.Find(epoch) ?? known.Certified?.Find(epoch))?.FindNode(_self) is { } validator && keys.HasKeysOf(validator))
                return epoch;
        }

        return null;
    }
}
