using HotStuff.Client;
using HotStuff.PrivateValues;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>The members' programs share, open and erase private values through the real hosts, while the faults last.</summary>
internal sealed class ValueWorkload : Workload
{
    private const int MaxSecrets = 32;

    // A slow holder needs twice as long for the largest value.
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(50);
    private static readonly int[] Lengths = [16, 100, 100, 8000, 8192, 8193, 20_000, 300_000];

    private readonly ValuePlan _plan;
    private readonly List<SimulatedHost> _hosts = [];
    private readonly List<Secret> _secrets = [];
    private List<Action>? _restarts;
    private bool _isCounted;

    public ValueWorkload(NodeWorld world, ValuePlan plan)
        : base(world) => (_plan, Links, Books) = (plan, new ValueLink.Directory(world), new ValueChecks(world, _hosts, _secrets));

    public ValueLink.Directory Links { get; }

    public ValueChecks Books { get; }

    /// <summary>The first four are those of the <see cref="ValuePlan.Members"/>.</summary>
    public IReadOnlyList<SimulatedHost> Hosts => _hosts;

    public IReadOnlyList<Secret> Secrets => _secrets;

    public override IStateMachine CreateMachine(int version) =>
        UserWorkload.FailOnException(World, new Registry(Interlocked.Exchange(ref _isCounted, true) ? null : Books.Asked));

    public override void Start()
    {
        base.Start();
        if (_restarts is not null)
        {
            _restarts.ForEach(restart => restart());
            _restarts = [];
            return;
        }

        World.Note($"faults of the hosts: {_plan.Faults}");
        _restarts = [];
        AddHosts();
        if (_plan.Has(ValueFault.SecondHost))
            Add(new SimulatedHost(World, this, _hosts[1].Member, node: null));
        var supervisor = World.NewProcess("supervisor");
        new ValueFaults(World, this, _plan, supervisor.Machine.Dice).Start();
        World.Launch(supervisor, async () =>
        {
            for (; !World.IsServed; await supervisor.Delay(TimeSpan.FromMilliseconds(300)))
                AddHosts();
        });
    }

    public override void Interrupt()
    {
        base.Interrupt();
        Books.CatchUp();
        _restarts!.AddRange(_hosts.Select(host => host.ShutDown()));
        _secrets.ForEach(secret => secret.ErasedAt.Clear());
    }

    /// <summary>Starts the program of a host.</summary>
    public void Use(SimulatedHost host, RunningHost running) => World.Await($"the program of {host.Name}", running.Process, async () =>
    {
        var dice = running.Process.Machine.Dice;
        while (!World.IsSettled)
        {
            await running.Process.Delay(dice.Between(TimeSpan.Zero, World.Plan.Healed / 6));
            // Concurrent calls share packs and transfers.
            await Task.WhenAll(Enumerable.Range(0, dice.Pick([1, 1, 3])).Select(_ => ActAsync(host, running, dice)));
        }
    });

    public override async Task FinishAsync(SimulatedProcess judge)
    {
        AddHosts();
        await RequireAsync(judge, Checks.ErasuresArrive, Books.FindLeftover);
        foreach (var host in _hosts)
            host.Disk.IsFull = (host.Backup ?? host.Disk).IsFull = false;
        await RequireAsync(judge, Checks.ValuesArrive, Books.FindUndelivered);
        await RequireAsync(judge, Checks.ValuesArrive, Books.FindUnreported);
        // With the jump, the chain would forget an erasure of the last moment before every host has polled.
        await World.WaitAsync(judge, Books.FindExpiring);
        await judge.Delay(TimeSpan.FromSeconds(2));
        await RequireAsync(judge, Checks.ErasuresArrive, Books.FindLeftover);
        World.Note("31 days pass");
        (World.Network.Jump, Books.IsMonthLater) = (World.Network.Jump + TimeSpan.FromDays(31), true);
        await RequireAsync(judge, Checks.ErasuresArrive, Books.FindLeftover);
    }

    protected override Task RequestAsync(SimulatedClient client) => client.Typed.TickAsync();

    private void AddHosts()
    {
        foreach (var node in World.Nodes.Where(node => !_hosts.Exists(host => host.Replica == node.Id)))
        {
            if (World.Chain.History is not null && World.Operator.Current.Limits.Owners.Of(node.Id) is { } member)
                Add(new SimulatedHost(World, this, member, node));
        }
    }

    private void Add(SimulatedHost host)
    {
        _hosts.Add(host);
        host.Start();
    }

    private async Task RequireAsync(SimulatedProcess judge, string check, Func<string?> find)
    {
        World.ExtendDeadline();
        var end = World.Agenda.Now + Bound;
        await World.WaitAsync(judge, () =>
        {
            var problem = find();
            if (problem is not null && World.Agenda.Now > end)
                World.Fail(check, $"after {Bound.TotalSeconds} s, {problem}");
            return problem;
        });
    }

    private async Task ActAsync(SimulatedHost host, RunningHost running, Dice dice)
    {
        var secret = _secrets.FindAll(one => one.Value is not null) is [_, ..] known ? dice.Pick(known) : null;
        var isPassive = host.Member.Name == "gamma";
        // A value may be in a second row.
        var row = (secret?.Number ?? 0) + (dice.Chance(250) ? MaxSecrets : 0);
        try
        {
            await (dice.Below(13) switch
            {
                < 4 when !isPassive && _secrets.Count < MaxSecrets => ShareAsync(host, running, dice),
                _ when secret is null => Task.CompletedTask,
                4 when !isPassive => running.Chain.SendAsync(new Registry.DiscardDocument(row, IsErased: dice.Chance(400))),
                5 when !isPassive => running.Chain.SendAsync(new Registry.MoveDocument(row, row ^ MaxSecrets, IsCopy: dice.Chance(500))),
                6 or 7 or 8 when !isPassive =>
                    running.Chain.SendAsync(new Registry.PassDocument(row, dice.Chance(700) ? AnyMember() : null, AnyMember())),
                9 when dice.Chance(600) => EraseAsync(host, running, secret),
                _ => OpenAsync(host, running, secret),
            });
        }
        catch (Exception failure) when (failure is RefusedException or HotStuffClientException)
        {
            if (World.IsTraced)
                World.Note($"a call of {host.Name} fails: {failure.Message}");
        }

        string AnyMember() => _hosts[dice.Below(ValuePlan.Members.Length)].Member.Id;
    }

    private async Task ShareAsync(SimulatedHost host, RunningHost running, Dice dice)
    {
        var others = _hosts.Take(ValuePlan.Members.Length).Select(one => one.Member.Id).Where(id => id != host.Member.Id);
        var isHuge = _plan.Has(ValueFault.SlowHolder) && !host.IsHostile && _secrets.Count(one => one.Bytes.Length > Lengths[^1]) < 2;
        var bytes = new byte[isHuge && dice.Chance(300) ? 3_000_000 : dice.Pick(Lengths)];
        running.Process.FillRandom(bytes.AsSpan(0, Secret.MarkerBytes));
        var now = running.Process.Time.GetUtcNow();
        DateTimeOffset? eraseAt = dice.Chance(200) ? now.AddSeconds(dice.Pick([1, 3, 10, 1_000_000])) : null;
        var secret = new Secret(_secrets.Count, host.Member, [.. others.Where(_ => dice.Chance(650))], bytes, eraseAt)
        {
            FollowsRows = Books.Format >= 6,
        };
        _secrets.Add(secret);
        var request = dice.Chance(500) ? $"{secret.Number}" : null;
        secret.Value = await running.Values.ShareAsync(new MemoryStream(bytes), secret.Readers, eraseAt, request);
        World.Note($"{host.Name} has shared {secret} with {string.Join(", ", secret.Readers.Select(NameOf))}");
        World.Count("values shared");
        var file = new Registry.FileDocument(secret.Number, new(secret.Value, secret.FollowsRows), IsRefused: dice.Chance(150));
        await running.Chain.SendAsync(file, request);
        if (request is null || dice.Chance(500))
            return;
        await running.Process.Delay(dice.Between(TimeSpan.Zero, World.Plan.Think));
        try
        {
            var again = await running.Values.ShareAsync(new MemoryStream(bytes), secret.Readers, eraseAt, request);
            await running.Chain.SendAsync(file with { Document = file.Document with { Value = again } }, request);
            World.Count("shares repeated");
        }
        catch (RefusedException refusal) when (refusal.Kind != RefusalKind.TooLate && !refusal.Is(PrivateValueProblem.ValueUnavailable))
        {
            World.Fail(Checks.RunsOnce, $"the command with {secret} has run, and its retry is refused: {refusal.Message}");
        }

        string NameOf(string id) => World.Genesis.Limits.Owners.Of(id)!.Name;
    }

    private async Task EraseAsync(SimulatedHost host, RunningHost running, Secret secret)
    {
        string[] members = secret.Sender.Id == host.Member.Id ? [.. _hosts.Select(one => one.Member.Id)] : [host.Member.Id];
        World.Note($"{host.Name} erases {secret}");
        // Once a row holds a value, it does so until the rules erase it.
        secret.MayBeErasedAt.UnionWith(members.Length > 1 && secret.FollowsRows && Books.IsFiled(secret) ? [] : members);
        var isKnown = !(await running.Values.GetStatusAsync(secret.Value!)).IsErased;
        await running.Values.EraseAsync(secret.Value!);
        // If a restore has lost the command with the value, the readers' copies are set aside, and beyond the sender's reach.
        secret.ErasedAt.UnionWith(!isKnown ? [] : secret.FollowsRows && !Books.IsFiled(secret) ? [host.Member.Id] : members);
    }

    private async Task OpenAsync(SimulatedHost host, RunningHost running, Secret secret)
    {
        using var deadline = new Deadline(TimeSpan.FromSeconds(3), running.Process.Time, CancellationToken.None);
        try
        {
            await using var stream = await running.Values.OpenAsync(secret.Value!, deadline.Token);
            var bytes = new byte[stream.Length];
            await stream.ReadExactlyAsync(bytes);
            World.Count("values opened");
            if (!bytes.AsSpan().SequenceEqual(secret.Bytes))
                World.Fail(Checks.Invariant, $"{host.Name} has opened other bytes than those of {secret}");
        }
        catch (OperationCanceledException)
        {
            // A caller gives up.
        }
    }
}
