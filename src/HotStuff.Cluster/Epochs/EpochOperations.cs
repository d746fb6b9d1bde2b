using Akka.Actor;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <summary>The operator's steps of an epoch change, which <see cref="IEpochNode"/> documents. Thread-safe.</summary>
internal sealed class EpochOperations(
    NodeSettings settings, Genesis genesis, ReplicaId self, NodeEpochs epochs, SignerLink? signer, ActorSystem system)
{
    private const string InventedSalvage =
        "its salvage has no valid certificate of this chain: create the file again with hotstuff epoch salvage";

    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    private readonly Lock _inviting = new();

    // The latest invitation that more than f replicas have approved.
    private EpochConfiguration? _backed;

    public string KeyFile =>
        signer is null && !ConfigurationFile.IsPipe(settings.KeyFile) ? settings.KeyFile : settings.GenesisFile;

    public IEpochReplicas Replicas => new EpochReplicas(
        new ClientOptions { Genesis = genesis, KnownEpoch = epochs.Current, Tls = settings.Tls }.On(RuntimeSetup.Of(system)), AnswerBound);

    public EpochNeighbours Neighbours
    {
        get
        {
            var current = epochs.Current;
            var chain = epochs.Known.Chain.UpTo(current.Epoch);
            var before = chain.Find(new Epoch(current.Epoch.Number - 1));
            return new EpochNeighbours(
                [.. before?.Committee.Members.Except(current.Committee.Members) ?? []],
                chain.End?.Statement.Height ?? Height.Genesis,
                epochs.Known.Next);
        }
    }

    public (NextEpoch Approved, string? NewKeyFile) Approve(NextEpoch next, string file)
    {
        var current = epochs.Current;
        if ((EpochRules.WhyNot(current, next.Configuration) ?? WhyNotKnown(next)) is { } problem)
            throw new ConfigurationProblemException($"{file}: {problem}");
        if (next.Configuration.Salvage is { From: var from }
            && epochs.Known.Chain.History.Latest.Verify(new Unverified<QuorumCertificate>(from)).Value is null)
        {
            throw new ConfigurationProblemException($"{file}: {InventedSalvage}");
        }

        var described = next.Configuration.Find(self);
        if (described is null && current.Find(self) is null)
        {
            throw new ConfigurationProblemException(
                $"{file}: {self} is not a validator of epoch {current.Epoch.Number} or of the next one, so its approval does not count");
        }

        if (signer is not null)
        {
            throw new ConfigurationProblemException(
                $"{self} uses a signer process, which does not approve epochs for a node: "
                + $"run 'hotstuff epoch approve {Path.GetFileName(file)} --key FILE' on the machine that has the key file");
        }

        // A validator approves only if it has its new key share. Too many missing shares would halt the chain.
        var renewed = described is not null && epochs.Signer is IEpochSigner own && !own.HasKeysOf(described)
            ? RenewedKeyFile.Complete(settings.KeyFile, next.Configuration, RenewedKeyFile.ShareFileOf(file, self))
            : null;
        return (next.Approve(epochs.Signer), renewed);
    }

    public string? Propose(NextEpoch next, IActorRef consensus)
    {
        ArgumentNullException.ThrowIfNull(next);
        var current = epochs.Current;
        if (epochs.IsObserver)
            return $"{self} is an observer: submit the epoch to a validator, or with hotstuff epoch submit";
        if (WhyNotKnown(next) is { } unknown)
            return unknown;

        if (next.Problem(current) is not { } problem)
        {
            if (MissingKeys(next) is { } missing)
                return missing;

            // Without its new validators connected, the epoch might have no quorum.
            var absent = next.Configuration.Validators
                .Where(validator => current.Find(validator.Replica) is null && !IsConnected(validator))
                .ToList();
            if (absent.Count > 0)
            {
                TryInvite(next, current, consensus);
                return $"{string.Join(", ", absent.Select(validator => validator.Replica))} {EpochSubmission.NotConnected}: "
                    + "start with this file, and wait until it is connected";
            }

            var change = next.ToChange(current.Limits);
            if (next.Configuration.Salvage is not null
                && epochs.Known.Chain.History.Latest.Verify(new Unverified<CommandSegment>(change)).Value is null)
            {
                return InventedSalvage;
            }

            // Shows the change as pending until a quorum has committed it.
            TryInvite(next, current, consensus);
            consensus.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([change], PassedOn: false)));
            return null;
        }

        if (!next.MayFollow(current) || next.ApprovedBy(current).Count == 0)
            return problem;
        if (!TryInvite(next, current, consensus))
            return $"{problem}; another change is pending, and this one needs {current.Committee.MaxFaulty + 1} approvals to replace it";
        return MissingKeys(next) is { } keys ? $"{problem}; {keys}" : problem;
    }

    /// <summary>
    /// Makes a draft the pending one. Faulty replicas alone cannot replace a draft that an honest one has approved with others, or they
    /// could keep its new replicas from ever connecting.
    /// </summary>
    private bool TryInvite(NextEpoch next, EpochConfiguration current, IActorRef consensus)
    {
        var isBacked = next.ApprovedBy(current).Count > current.Committee.MaxFaulty;
        lock (_inviting)
        {
            if (isBacked)
                _backed = next.Configuration;
            else if (_backed is { } backed && backed.Epoch == next.Configuration.Epoch && !next.Describes(backed))
                return false;
            consensus.Tell(new Invite(next.Configuration));
            return true;
        }
    }

    private bool IsConnected(Validator joining) => ConsensusSystem.IsConnected(system, NodeEpochs.PeerAddressOf(joining));

    /// <summary>An unavailable signer process is not asked, because the request would block.</summary>
    private string? MissingKeys(NextEpoch next) =>
        signer?.Problem is not null || epochs.FindsKeysOf(next.Configuration) ? null : NewKeysCheck.ProblemOf(self);

    /// <summary>Why this binary cannot take part in an epoch; null if it can.</summary>
    private string? WhyNotKnown(NextEpoch next) => next.Configuration.StateMachineVersion <= epochs.LatestVersion
        ? null
        : $"the binary of {self} supports the state machine's rules up to version {epochs.LatestVersion}, "
            + $"not {next.Configuration.StateMachineVersion}: upgrade it first";
}
