using Akka.Actor;
using Akka.Event;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <summary>The operator's steps of an epoch change, which <see cref="IEpochNode"/> documents. Thread-safe.</summary>
internal sealed class EpochOperations(
    NodeSettings settings,
    ReplicaId self,
    NodeEpochs epochs,
    SignerLink? signer,
    ActorSystem system,
    Func<PeersSnapshot> peers)
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromMinutes(10);

    private readonly TimeProvider _time = RuntimeSetup.Of(system).Time;
    private readonly Lock _lock = new();
    private PendingDraft _pending = new(epochs.Now.Current);

    public string KeyFile =>
        signer is null && !ConfigurationFile.IsPipe(settings.KeyFile) ? settings.KeyFile : settings.GenesisFile;

    public IEpochReplicas Replicas => new EpochReplicas(
        new ClientOptions { Genesis = epochs.Now.RecentGenesis, Tls = settings.Tls, WaitsForSlowQuorum = true }
            .On(RuntimeSetup.Of(system)),
        AnswerBound);

    public EpochNeighbours Neighbours
    {
        get
        {
            var known = epochs.Now;
            return new EpochNeighbours(
                [.. known.Chain.Before(known.Current)?.Committee.Validators.Except(known.Current.Committee.Validators) ?? []],
                known.Chain.UpTo(known.Current.Epoch).End?.Statement.Height ?? Height.Genesis,
                known.Next);
        }
    }

    public (NextEpoch Approved, string? NewKeyFile) Approve(NextEpoch next, string file)
    {
        var current = epochs.Now.Current;
        if ((EpochRules.WhyNot(current, next.Configuration) ?? WhyNotKnown(next)) is { } problem)
            throw new ConfigurationProblemException($"{file}: {problem}");
        if (next.Configuration.Find(self) is null && current.Find(self) is null)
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
        var renewed = epochs.Keys.DifferFrom(next.Configuration)
            ? RenewedKeyFile.Complete(settings.KeyFile, next.Configuration, RenewedKeyFile.ShareFileOf(file, self))
            : null;
        return (next.Approve(epochs.Keys.Signer), renewed);
    }

    public Objection? Propose(NextEpoch next, IActorRef consensus)
    {
        var known = epochs.Now;
        var current = known.Current;
        if (known.IsObserver)
            return $"{self} is an observer: submit the epoch to a validator, or with hotstuff epoch submit";
        if ((WhyNotKnown(next) ?? EpochRules.WhyNot(current, next.Configuration)) is { } wrong)
            return wrong;
        next = next.WithValidApprovals(current);
        if (next.Problem(current) is not { } missing)
            return MissingKeys(next) ?? Submit(next, current, consensus);
        if (next.ApprovedBy(current).Count == 0)
            return missing;
        Objection? declined = Update(current, consensus, pending => pending.Offer(next, _time.GetElapsedTime(0)));
        return (declined ?? new Objection(missing, Obstacles.Approvals)).And(MissingKeys(next));
    }

    /// <summary>Handles an encoded <see cref="Withdrawal"/>. Returns why the draft is not withdrawn; null if it is.</summary>
    public string? Withdraw(ReadOnlyMemory<byte> encoded, IActorRef consensus)
    {
        var current = epochs.Now.Current;
        return Withdrawal.TryVerify(encoded, current) is { } withdrawal
            ? Update(current, consensus, pending => pending.Withdraw(withdrawal))
            : $"only validators of epoch {current.Epoch.Number} can withdraw, and only drafts of epoch {current.Epoch.Next.Number}";
    }

    public void OnDropped(Effect.ChangeDropped dropped, IActorRef consensus)
    {
        system.Log.Warning("epoch {0} has not begun: {1}", dropped.Next.Number, PendingDraft.WhyDropped(dropped.Pause));
        Update(epochs.Now.Current, consensus, pending =>
        {
            pending.NoteDropped(dropped.Draft, dropped.Pause, _time.GetElapsedTime(0));
            return null;
        });
    }

    /// <summary>Drops the pending draft when it expires, until the node stops.</summary>
    public async Task ExpireDraftsAsync(IActorRef consensus, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            Update(epochs.Now.Current, consensus, pending =>
            {
                pending.Expire(_time.GetElapsedTime(0));
                return null;
            });
            await Task.Delay(ExpiryInterval, _time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private Objection? Submit(NextEpoch next, EpochConfiguration current, IActorRef consensus)
    {
        // Without its new validators connected, the epoch might have no quorum.
        var absent = next.Configuration.Validators.Where(one => current.Find(one.Replica) is null && !IsConnected(one)).ToList();
        var now = _time.GetElapsedTime(0);
        var declined = Update(current, consensus, pending => absent.Count > 0 ? pending.Offer(next, now) : pending.Submit(next, now));
        if (declined is not null)
            return declined;
        if (absent.Count > 0)
            return Objection.OfNewValidators(EpochWarnings.Names(absent, new OwnerNames(next.Configuration.Limits.Owners)));

        consensus.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([next.ToChange(current.Limits)], IsForwarded: false)));
        return null;
    }

    /// <summary>Runs one step of the epoch's <see cref="PendingDraft"/>, and updates the peers if another draft is pending then.</summary>
    private string? Update(EpochConfiguration current, IActorRef consensus, Func<PendingDraft, string?> step)
    {
        lock (_lock)
        {
            if (current.Epoch < _pending.Current.Epoch)
                return $"epoch {current.Epoch.Number} has ended";
            if (current.Epoch > _pending.Current.Epoch)
                _pending = new PendingDraft(current);
            var problem = step(_pending);
            if (epochs.Now.Pending != _pending.Next)
            {
                epochs.Known.Update(now => now.Invite(_pending.Next));
                consensus.Tell(new RefreshPeers());
            }

            return problem;
        }
    }

    /// <summary>The process at its address may have the key of another draft.</summary>
    private bool IsConnected(Validator joining) =>
        peers().Find(joining.Replica) is { IsUp: true, Identity: { } proof }
        && epochs.Known.Authenticate(proof)?.PublicKey == joining.IdentityKey
        && ConsensusSystem.IsConnected(system, NodeEpochs.PeerAddressOf(joining));

    /// <summary>An unavailable signer process is not asked, because the request would block.</summary>
    private Objection? MissingKeys(NextEpoch next) =>
        signer?.Problem is not null || epochs.Keys.FindsKeysOf(next.Configuration) ? null : Objection.OfNewKeys(self);

    /// <summary>Why this binary cannot take part in an epoch; null if it can.</summary>
    private string? WhyNotKnown(NextEpoch next) => next.Configuration.Salvage is not null ? EpochRules.SalvageIsOffline
        : next.Configuration.StateMachineVersion <= epochs.LatestVersion ? WhyOtherMachine(next.Configuration.Limits.StateMachine)
        : $"the binary of {self} supports the state machine's rules up to version {epochs.LatestVersion}, "
            + $"not {next.Configuration.StateMachineVersion}: upgrade it first";

    private string? WhyOtherMachine(string? named) => MachineNames.Fits(named, epochs.Factory.Machine)
        ? null
        : $"the epoch names the state machine '{named}', but {self} runs '{epochs.Factory.Machine}'";
}
