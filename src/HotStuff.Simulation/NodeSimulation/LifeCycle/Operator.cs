using HotStuff.Client;
using HotStuff.Configuration;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Founds the chain, issues grants, and changes epochs through the client port, as the <c>hotstuff</c> commands do.</summary>
internal sealed class Operator
{
    // How far a Byzantine replica may truly be ahead of all honest ones.
    private const int MaxLead = 100;

    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly NodeWorld _world;
    private readonly SimulatedProcess _process;
    private readonly IReadOnlyList<ReplicaKeys> _founders;
    private readonly ClientKey? _authority;
    private readonly Dictionary<string, ClientKey> _named;
    private readonly List<EpochConfiguration> _epochs;
    private Task _previous = Task.CompletedTask;

    public Operator(NodeWorld world, SimulatedProcess process)
    {
        _world = world;
        _process = process;
        var plan = world.Plan;
        _named = plan.NamedAuthorities.ToDictionary(owner => owner.Name, owner => KeyOf(owner.Secret), StringComparer.Ordinal);
        _authority = plan.HasAuthorities && _named.Count == 0 ? NewClientKey(process) : null;
        var limits = _authority is null ? plan.Limits : plan.Limits with { Authorities = new ClientAuthorities([$"{_authority}"]) };
        if (_authority is not null && plan.Tactics.HasFlag(Tactics.Takeover))
            limits = limits with { Owners = Takeover.OwnersOf(plan, $"{_authority}") };
        var chain = new ChainOptions
        {
            Protocol = plan.Protocol,
            Leaders = plan.Leaders,
            Signatures = plan.Signatures,
            Limits = limits with { BatchDigests = limits.SignedCommands && limits.BatchDigests },
            StateMachineVersion = plan.FirstVersion,
        };
        (Genesis, _founders) = KeyGenerator.CreateInAnyFormat("simulated", plan.Replicas, chain, AddressOf, process.RandomBytes);
        Distributed = Genesis;
        _epochs = [EpochConfiguration.Of(Genesis)];
    }

    public Genesis Genesis { get; }

    /// <summary>The genesis file that a client or node gets when it starts. It may carry recent epochs.</summary>
    public Genesis Distributed { get; private set; }

    /// <summary>All epochs by number. The last one may only be proposed.</summary>
    public IReadOnlyList<EpochConfiguration> Epochs => _epochs;

    public EpochConfiguration Current => _epochs[^1];

    public SimulatedProcess Process => _process;

    /// <summary>Whether a change is queued or in progress.</summary>
    public bool IsBusy => !_previous.IsCompleted;

    public IEnumerable<SimulatedNode> Validators => _world.Nodes.Where(node => Current.Find(node.Id) is not null);

    public static ReplicaAddress AddressOf(int replica) => new($"10.0.0.{replica + 1}", new ReplicaPorts(7000, 7100, 7200, 7300, 7400));

    public static ClientKey KeyOf(byte[] secret) => new(Signatures.Ed25519Keys.Import(secret));

    public void Found()
    {
        foreach (var keys in _founders)
            _world.AddNode(keys.CreateSigner(), joins: null);
    }

    public ReplicaKeys FirstKeysOf(ReplicaId founder) => _founders[founder.Index];

    public void Distribute(ReplicaMoves moves) => Distributed = Distributed.With(moves);

    /// <summary>Gives up the epochs after a backup, and returns to the genesis file of that time.</summary>
    public void RollBackTo(Epoch kept, Genesis distributed)
    {
        if (_epochs.RemoveAll(epoch => epoch.Epoch > kept) == 0)
            return;
        Distributed = distributed;
        _world.Count("restores to before an epoch");
    }

    /// <summary>Null if the chain has no authorities. Of named authorities, the first one signs.</summary>
    public ClientCredentials? Grant(
        SimulatedProcess client, ClientRights rights = ClientRights.Read | ClientRights.Write, string scope = "")
    {
        if (_world.Plan.NamedAuthorities is [var first, ..])
            return Grant(client, first.Name, new GrantTerms(Rights: rights, Scope: scope));
        // All clients have the same name, so that they share their idempotency keys.
        var terms = new GrantTerms(Rights: rights, Scope: scope, Expiry: VirtualClock.Start.AddYears(1));
        return _authority is null ? null : Grant(client, _authority, terms);
    }

    public ClientCredentials Grant(SimulatedProcess client, string authority, GrantTerms terms) => Grant(client, _named[authority], terms);

    /// <summary>Activates a version that all replicas already have.</summary>
    public void Activate(int version, Action activated) => Enqueue($"version {version}", async () =>
    {
        await ChangeAsync($"version {version}", NextEpoch.Draft(Current, stateMachineVersion: version));
        activated();
    });

    /// <summary>Drafts the salvage of these restores, and adds the approvals of all validators but the absent ones.</summary>
    public VerifiedSalvage Salvage(RestorableChain history, IEnumerable<RestoreId> restores, SimulatedNode?[] absent)
    {
        var current = history.Epochs.Latest;
        var draft = NextEpoch.Draft(current, salvage: Consensus.Salvage.Of(history.Certificate, new(restores.Select(id => id.Nonce))));
        var moved = Distributed.Moves.NotListedIn(current.Terms).ListIn(draft, current);
        if (_world.Member is { } member && _authority is not null && !current.Limits.Owners.IsEmpty)
            member.Takeover.AttemptInSalvage(history, moved);
        return Approved(history, moved, [.. absent.Select(node => node?.Id)]);
    }

    /// <exception cref="ConfigurationProblemException">The draft is no valid salvage.</exception>
    public VerifiedSalvage Approved(RestorableChain history, NextEpoch draft, ReplicaId?[] absent) =>
        history.Epochs.Latest.Validators.Where(one => !absent.Contains(one.Replica)).Aggregate(
            VerifiedSalvage.Of(history.Epochs, history.Last, draft), (salvage, validator) => salvage.Approve(KeysOf(validator)));

    /// <summary>Notes the epoch that the restored nodes will start in.</summary>
    public void Begin(VerifiedSalvage salvage) => _epochs.Add(salvage.Next.Configuration);

    /// <summary>The owners approve another member's draft unless its review has a warning that their own draft would not have.</summary>
    public bool Approves(NextEpoch draft, NextEpoch wanted) =>
        !WarningsOf(draft).Except(WarningsOf(wanted), StringComparer.Ordinal).Any();

    private ReplicaSigner KeysOf(Validator validator) =>
        _world.Nodes[validator.Replica.Index].Keys.Find(keys => keys.HasKeysOf(validator))!;

    private IEnumerable<string> WarningsOf(NextEpoch draft) => EpochWarnings.Of(Current.Terms, draft.Configuration.Terms, OwnerNames.None);

    private static ClientKey NewClientKey(SimulatedProcess process) => KeyOf(process.RandomBytes(32));

    private ClientCredentials Grant(SimulatedProcess client, ClientKey authority, GrantTerms terms)
    {
        var key = NewClientKey(client);
        return new ClientCredentials(key, ClientGrant.Create(
            Genesis.ChainId,
            authority.PublicKey.Span,
            key.PublicKey.Span,
            terms.Name,
            terms.Rights,
            terms.Scope,
            terms.Expiry ?? DateTimeOffset.MaxValue,
            statement => authority.Sign(statement)));
    }

    /// <summary>Runs a change after all earlier ones.</summary>
    public void Enqueue(string what, Func<Task> change)
    {
        var (previous, done) = (_previous, new TaskCompletionSource());
        _previous = done.Task;
        _world.Await(what, _process, async () =>
        {
            await previous;
            await change();
            _world.ExtendDeadline();
            done.SetResult();
        });
    }

    public ReplicaSigner NewKeys(ReplicaId replica)
    {
        var suite = SignatureSuites.Get(Current.Signatures);
        var share = suite.GenerateKeys(1, 1, _process.RandomBytes).Secrets[0];
        var keys = new ReplicaKeys(Genesis.ChainId, suite, replica, _process.RandomBytes(ReplicaKeys.SecretSize), share);
        return (Current.FindNode(replica) is null ? keys.OfNewReplica() : keys).CreateSigner();
    }

    public static Validator Describe(ReplicaSigner keys) =>
        new(keys.Replica, keys.IdentityKey, keys.ShareKey, AddressOf(keys.Replica.Index));

    /// <summary>Adds the approvals of all other validators of both epochs.</summary>
    public NextEpoch ApprovedWithout(ReplicaId? absent, NextEpoch next)
    {
        foreach (var validator in Current.Validators.Union(next.Configuration.Validators).Where(one => one.Replica != absent))
            next = next.Approve(KeysOf(validator));
        return next;
    }

    /// <summary>Collects the approvals of all but a hostile member, and proposes the epoch until it has begun.</summary>
    /// <remarks><paramref name="approved"/> runs between these two steps.</remarks>
    public async Task ChangeAsync(string what, NextEpoch next, Func<NextEpoch, Task>? approved = null)
    {
        if (_world.Member is { } member)
        {
            await member.Drafts.ActAloneAsync();
            if (_authority is not null && !Current.Limits.Owners.IsEmpty)
                await member.Takeover.AttemptAsync(next);
        }

        next = ApprovedWithout(_world.Member?.Node.Id, next);
        var epoch = next.Configuration.Epoch;
        _world.Note($"the operators propose epoch {epoch.Number}: {what}");
        _epochs.Add(next.Configuration);
        if (approved is not null)
            await approved(next);
        if (_world.Member is { } submitter && _world.Plan.Tactics.HasFlag(Tactics.Padding))
            await submitter.Drafts.SubmitPaddedAsync(next, _epochs[^2].Limits);
        var submission = new EpochSubmission(_world.OptionsOf(_process), next, AnswerBound);
        EpochOutcome outcome;
        while ((outcome = await submission.ProposeAsync(TimeSpan.Zero, CancellationToken.None)).Stage != EpochStage.AlreadyBegun)
        {
            _world.Note($"the operators submit: {outcome.Stage} {outcome.Reason}");
            RequireNotMisled(outcome.Status);
            if (outcome.Stage == EpochStage.Superseded)
                _world.Fail(Checks.OneHistory, $"the owners have approved only one change, but {outcome.Reason}");
            await _process.Delay(Pause);
        }

        _world.Note($"epoch {epoch.Number} has begun");
        if (_process.Machine.Dice.Chance(250))
        {
            _world.Note("the owners distribute a genesis file with that epoch");
            Distributed = Genesis.Trusting(outcome.Status.Epochs!.Since(Epoch.Genesis)).With(outcome.Status.Unlisted(Distributed.Moves));
        }
    }

    /// <summary>One liar must not give the commands a reason to refuse. If at most f replicas answer, all of them may lie.</summary>
    private void RequireNotMisled(ChainStatus status)
    {
        var hasHonestAnswer = status.Replicas.Count(replica => replica is not null) >= status.Configuration.Committee.OneHonest;
        var isInflated = status.Height.Number > _world.Chain.Height.Number + MaxLead;
        if (hasHonestAnswer && isInflated)
            _world.Fail(Checks.Recovers, $"the operators are misled: the chain is not at {status.Height}");
        if (isInflated)
            _world.Count("heights from liars alone");
    }
}
