using HotStuff.Client;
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
    private readonly List<EpochConfiguration> _epochs;
    private Task _previous = Task.CompletedTask;

    public Operator(NodeWorld world, SimulatedProcess process)
    {
        _world = world;
        _process = process;
        var plan = world.Plan;
        _authority = plan.HasAuthorities ? NewClientKey(process) : null;
        var limits = plan.Limits with { Authorities = _authority is null ? null : new ClientAuthorities([$"{_authority}"]) };
        (Genesis, _founders) = KeyGenerator.Generate(
            "simulated", plan.Replicas, limits.SignedCommands, AddressOf, limits, plan.Protocol, secret: process.RandomBytes);
        _epochs = [EpochConfiguration.Of(Genesis)];
    }

    public Genesis Genesis { get; }

    /// <summary>All epochs by number. The last one may only be proposed.</summary>
    public IReadOnlyList<EpochConfiguration> Epochs => _epochs;

    public EpochConfiguration Current => _epochs[^1];

    private IEnumerable<SimulatedNode> Validators => _world.Nodes.Where(node => Current.Find(node.Id) is not null);

    public static ReplicaAddress AddressOf(int replica) => new($"10.0.0.{replica + 1}", new ReplicaPorts(7000, 7100, 7200, 7300, 7400));

    public void Found()
    {
        foreach (var keys in _founders)
            _world.AddNode(keys.CreateSigner(), joins: null);
    }

    /// <summary>Null if the chain has no authorities.</summary>
    public ClientCredentials? Grant(
        SimulatedProcess client, ClientRights rights = ClientRights.Read | ClientRights.Write, string scope = "")
    {
        if (_authority is null)
            return null;
        var key = NewClientKey(client);
        // All clients have the same name, so that they share their idempotency keys.
        return new ClientCredentials(key, ClientGrant.Create(
            Genesis.ChainId,
            _authority.PublicKey.Span,
            key.PublicKey.Span,
            "client",
            rights,
            scope,
            VirtualClock.Start.AddYears(1),
            statement => _authority.Sign(statement)));
    }

    /// <summary>Changes the protocol, the limits, a replica's keys, or the members.</summary>
    public void Reconfigure(Dice dice) => Enqueue("a reconfiguration", async () =>
    {
        var limits = Current.Limits;
        var others = Validators.Where(node => !_world.Plan.Victims.Contains(node.Id.Index)).ToList();
        switch (dice.Below(others.Count == 0 ? 2 : 5))
        {
            case 0:
                var protocol = dice.Pick<string>([.. ProtocolRules.Names.Where(name => (name == "fast") == (Current.Protocol == "fast"))]);
                await ChangeAsync($"protocol {protocol}", NextEpoch.Draft(Current, protocol: protocol));
                break;
            case 1:
                limits = limits with
                {
                    PagedCheckpoints = limits.SignedCommands && !_world.Plan.IsPlain && !limits.PagedCheckpoints,
                    MaxBlockCommands = dice.Pick([64, 4000]),
                    TypedFormat = _world.Plan.IsTyped ? ProtocolLimits.LatestTypedFormat : limits.TypedFormat,
                };
                await ChangeAsync("other snapshots and limits", NextEpoch.Draft(Current, limits: limits));
                break;
            case 2:
                await RenewKeysAsync(dice.Pick(others));
                break;
            default:
                // Only one founder leaves, so that clients still find the chain with the genesis file.
                var hasOneLeft = _epochs.SelectMany(epoch => epoch.Validators).Any(former => Current.Find(former.Replica) is null);
                await AdmitAsync(replaced: hasOneLeft || dice.Chance(300) ? null : dice.Pick(others));
                break;
        }
    });

    /// <summary>Installs version 2 of the rules on one replica after the other, and activates it.</summary>
    public void Upgrade(Dice dice) => Enqueue("an upgrade", async () =>
    {
        foreach (var node in _world.Nodes.Where(node => !node.HasLeft))
        {
            _world.Note($"version 2 is installed on {node.Id}");
            node.Version = 2;
            node.Restart();
            await _process.Delay(dice.Between(Pause, 3 * Pause));
        }

        await ChangeAsync("version 2", NextEpoch.Draft(Current, stateMachineVersion: 2));
    });

    /// <summary>Activates a version that all replicas already have.</summary>
    public void Activate(int version, Action activated) => Enqueue($"version {version}", async () =>
    {
        await ChangeAsync($"version {version}", NextEpoch.Draft(Current, stateMachineVersion: version));
        activated();
    });

    /// <summary>Salvages the chain from the highest certificate of the honest replicas, although it is not stuck.</summary>
    public void Salvage() => Enqueue("a salvage", async () =>
    {
        var statuses = new List<NodeStatus?>();
        foreach (var node in Validators.Where(node => !node.IsByzantine))
            statuses.Add(await node.StatusAsync(_process));
        var highest = statuses.Select(status => status?.HighestCertified)
            .Where(certificate => certificate?.Statement.Epoch == Current.Epoch)
            .MaxBy(certificate => certificate?.Step);
        var view = Consensus.Salvage.ViewAt(_process.Time.GetUtcNow());
        if (highest is not null)
            await SalvageAsync(new Salvage(view, highest));
    });

    public Task SalvageAsync(Salvage decision) => _process.Run(() => ChangeAsync("a salvage", NextEpoch.Draft(Current, salvage: decision)));

    private static ClientKey NewClientKey(SimulatedProcess process) => new(Signatures.Ed25519Keys.Import(process.RandomBytes(32)));

    /// <summary>Runs a change after all earlier ones.</summary>
    public void Enqueue(string what, Func<Task> change)
    {
        var (previous, done) = (_previous, new TaskCompletionSource());
        _previous = done.Task;
        _world.Await(what, _process, async () =>
        {
            await previous;
            await change();
            done.SetResult();
        });
    }

    private Task RenewKeysAsync(SimulatedNode node)
    {
        var keys = NewKeys(node.Id);
        node.Keys.Add(keys);
        var validators = Current.Validators.Select(validator => validator.Replica == node.Id ? Describe(keys) : validator);
        return ChangeAsync($"new keys of {node.Id}", NextEpoch.Draft(Current, validators));
    }

    private async Task AdmitAsync(SimulatedNode? replaced)
    {
        var keys = NewKeys(new ReplicaId(_world.Nodes.Count));
        var draft = NextEpoch.Draft(Current, [.. Current.Validators.Where(validator => validator.Replica != replaced?.Id), Describe(keys)]);
        var joining = _world.AddNode(keys, draft);
        joining.Version = _world.Nodes.Max(node => node.Version);
        joining.Start();
        await ChangeAsync(replaced is null ? $"{joining.Id} joins" : $"{joining.Id} replaces {replaced.Id}", draft);
        // Clients that have only the genesis file find the chain through a founder, so the only one keeps running.
        if (replaced is null || _world.Plan.Replicas == 1)
            return;
        // The manual says to stop a former validator only when the new epoch runs on the others.
        foreach (var node in Validators.Where(node => !node.IsByzantine))
        {
            while ((await node.StatusAsync(_process))?.Epoch != Current.Epoch)
                await _process.Delay(Pause);
        }

        replaced.Leave();
    }

    public ReplicaSigner NewKeys(ReplicaId replica)
    {
        var suite = SignatureSuites.Get(Current.Signatures);
        var share = suite.GenerateKeys(1, 1, _process.RandomBytes).Secrets[0];
        return new ReplicaKeys(Genesis.ChainId, suite, replica, _process.RandomBytes(ReplicaKeys.SecretSize), share).CreateSigner();
    }

    public static Validator Describe(ReplicaSigner keys) =>
        new(keys.Replica, keys.IdentityKey, keys.ShareKey, AddressOf(keys.Replica.Index));

    /// <summary>Collects the approvals, and proposes the epoch until it has begun.</summary>
    public async Task ChangeAsync(string what, NextEpoch next)
    {
        foreach (var validator in Current.Validators.Union(next.Configuration.Validators))
            next = next.Approve(_world.Nodes[validator.Replica.Index].Keys.Find(keys => keys.HasKeysOf(validator))!);
        var epoch = next.Configuration.Epoch;
        _world.Note($"the operators propose epoch {epoch.Number}: {what}");
        _epochs.Add(next.Configuration);
        var options = _world.OptionsOf(_process);
        while (await HotStuffClient.AskStatusAsync(options, includeDigest: false, AnswerBound) is var status
            && status.Configuration.Epoch < epoch)
        {
            // The commands for epochs refuse to continue for these two reasons, so one liar must not be able to give them. If at most f
            // replicas answer, all of them may lie, and refusing is right.
            var hasHonestAnswer = status.Replicas.Count(replica => replica is not null) >= status.Configuration.Committee.OneHonest;
            if (status.WhyNoEpoch is not null || (hasHonestAnswer && status.Height.Number > _world.Chain.Height.Number + MaxLead))
                _world.Fail(Checks.Recovers, $"the operators are misled: {status.WhyNoEpoch ?? $"the chain is not at {status.Height}"}");
            var outcome = await new EpochSubmission(options, next, AnswerBound).ProposeAsync(TimeSpan.Zero, CancellationToken.None);
            _world.Note($"the operators submit: {outcome.Stage} {outcome.Reason}");
            await _process.Delay(Pause);
        }

        _world.Note($"epoch {epoch.Number} has begun");
    }
}
