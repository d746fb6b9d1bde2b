using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>A state machine, the honest clients that use it, and the checks of what they see.</summary>
internal abstract class Workload(NodeWorld world)
{
    // The requests in a row that each client must get answered after the faults.
    private const int AnswersAfterFaults = 2;
    private const int CrowdCallers = 48;
    private const int CrowdRounds = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(3);

    // Incremental snapshots are paced by time, so a faster writer would need more blocks for each checkpoint.
    private static readonly TimeSpan WritePause = TimeSpan.FromMilliseconds(110);

    // Other faults may leave too few replicas for a quorum, so extra work also ends with time.
    private static readonly TimeSpan MaxWork = TimeSpan.FromSeconds(8);

    private readonly List<SimulatedProcess> _processes = [];
    private SimulatedClient? _writer;

    /// <summary>The processes of the clients.</summary>
    public IReadOnlyList<SimulatedProcess> Processes => _processes;

    /// <summary>The version of the rules in the next release of the program.</summary>
    public virtual int LatestVersion => 1;

    /// <summary>Whether the checks can continue after acknowledged commands were lost. If not, a disaster comes last.</summary>
    public virtual bool CanResume => true;

    protected NodeWorld World => world;

    /// <summary>Sends a request whose outcome does not matter.</summary>
    public static async Task TryAsync(Func<Task> request)
    {
        try
        {
            await request();
        }
        catch (HotStuffClientException)
        {
            // Faults make requests fail.
        }
    }

    public abstract IStateMachine CreateMachine(int version);

    /// <summary>A command for a hostile client, which must not change what honest clients see.</summary>
    public virtual byte[] Garbage(byte[] junk, SimulatedProcess process) => [0xee, .. junk];

    /// <summary>Starts the clients, also after <see cref="Interrupt"/>. They expect the state that the chain has now.</summary>
    public virtual void Start()
    {
        for (var number = 0; number < world.Plan.Clients; number++)
        {
            var client = NewClient($"client {number}");
            world.Await($"{client.Name} to be served", client.Process, () => UseAsync(client));
        }

        if (world.Plan is { HasAuthorities: true, NamedAuthorities: [] })
            new Tenant(world, this).Start();
        if (world.Plan.HasCrowd && world.Plan.Limits.ClientWindow >= CrowdCallers)
        {
            var crowd = NewClient("crowd");
            crowd = new SimulatedClient(world, crowd.Process, crowd.Options with { MaxOutstanding = 2 * CrowdCallers }, LongPause);
            world.Await("the crowd to be served", crowd.Process, () => CrowdAsync(crowd));
        }
    }

    /// <summary>Kills the clients in the middle of their requests, and checks what they have seen, before that history is lost.</summary>
    public virtual void Interrupt()
    {
        _processes.ForEach(process => process.Kill());
        _writer = null;
        Verify();
    }

    /// <summary>Adds a client that writes steadily until the chain has grown by that many blocks.</summary>
    public async Task WorkAsync(SimulatedProcess waiter, int blocks)
    {
        var height = world.Chain.Height.Number + blocks;
        var (writer, end, isOver) = (_writer ??= NewClient("writer"), world.Agenda.Now + MaxWork, false);
        world.Await("the writer to be served", writer.Process, async () =>
        {
            for (; !isOver; await writer.Process.Delay(WritePause))
                await TryAsync(() => WriteAsync(writer));
        });
        while (world.Chain.Height.Number < height && world.Agenda.Now < end)
            await waiter.Delay(Pause / 2);
        isOver = true;
    }

    /// <summary>Adds a client that submits one command after the other, without changing what the other clients see.</summary>
    public Task KeepBusyAsync(SimulatedProcess waiter, Func<bool> until)
    {
        var (client, isOver) = (NewClient("busy client"), false);
        world.Launch(client.Process, async () =>
        {
            while (!until())
                await PersistAsync(client.Process, () => client.Raw.SubmitAsync(Garbage([], client.Process)).AsTask());
            isOver = true;
        });
        return world.WaitAsync(waiter, () => isOver ? null : "the busy client");
    }

    /// <summary>Sends the last requests, once all clients have finished.</summary>
    public abstract Task FinishAsync(SimulatedProcess judge);

    /// <summary>What is still missing after <see cref="FinishAsync"/>; null if nothing.</summary>
    public virtual string? WhyUnfinished() => null;

    /// <summary>Checks what the clients have seen, at the end of a history.</summary>
    public virtual void Verify()
    {
    }

    /// <summary>An allowed ordered read, and forbidden requests, of a client that may only read <see cref="Tenant.Scope"/>.</summary>
    public virtual (Func<Task> Allowed, Func<Task>[] Forbidden) RequestsOf(SimulatedClient tenant) => throw new NotSupportedException();

    /// <summary>Sends one request, or several concurrent ones, and records the outcome.</summary>
    /// <exception cref="HotStuffClientException">A request has failed.</exception>
    protected abstract Task RequestAsync(SimulatedClient client);

    /// <summary>Like <see cref="RequestAsync"/>, with a command that changes the state.</summary>
    protected virtual Task WriteAsync(SimulatedClient client) => RequestAsync(client);

    public SimulatedClient NewClient(string name, Func<SimulatedProcess, ClientCredentials?>? grant = null)
    {
        var process = world.NewProcess(name);
        _processes.Add(process);
        var dice = process.Machine.Dice;
        var options = world.OptionsOf(process) with
        {
            Credentials = (grant ?? (own => world.Operator.Grant(own)))(process),
            Gateways = dice.Pick(Enum.GetValues<GatewayChoice>()),
            PreferredGateway = dice.Below(world.Plan.Replicas),
            OverallTimeout = TimeSpan.FromSeconds(dice.Pick([3, 30])),
            MaxOutstanding = dice.Pick([4, 4096]),
        };
        return new SimulatedClient(world, process, options, TimeSpan.FromSeconds(dice.Pick([2, 10, 30])));
    }

    /// <summary>Repeats a request until it succeeds.</summary>
    public async Task<T> PersistAsync<T>(SimulatedProcess process, Func<Task<T>> request)
    {
        while (true)
        {
            try
            {
                return await request();
            }
            catch (HotStuffClientException failure)
            {
                world.Note($"{process.Machine.Name} fails: {failure.Message}");
                await process.Delay(Pause);
            }
        }
    }

    private async Task CrowdAsync(SimulatedClient crowd)
    {
        await crowd.Process.Delay(crowd.Dice.Between(TimeSpan.Zero, world.Plan.Healed / 2));
        await Task.WhenAll(Enumerable.Range(0, CrowdCallers).Select(async _ =>
        {
            for (var round = 0; round < CrowdRounds; round++)
            {
                await TryAsync(() => crowd.Raw.SubmitAsync(Garbage([], crowd.Process)).AsTask());
                await crowd.Process.Delay(crowd.Dice.Between(TimeSpan.Zero, world.Plan.Latency));
            }
        }));
    }

    private async Task UseAsync(SimulatedClient client)
    {
        for (var answered = 0; answered < AnswersAfterFaults;)
        {
            var think = world.IsSettled ? Pause : world.IsHealed ? LongPause : world.Plan.Think;
            await client.Process.Delay(client.Dice.Between(TimeSpan.Zero, think));
            var wasSettled = world.IsSettled;
            try
            {
                await RequestAsync(client);
                world.Count("requests");
                answered += wasSettled ? 1 : 0;
            }
            catch (HotStuffClientException failure)
            {
                world.Note($"{client.Name} fails: {failure.Reason}: {failure.Message}");
                world.Count("failed requests");
                answered = 0;
            }
        }
    }
}

/// <summary>The real client library in a process of its own.</summary>
internal sealed class SimulatedClient(NodeWorld world, SimulatedProcess process, ClientOptions options, TimeSpan patience)
{
    public SimulatedProcess Process => process;

    public string Name => process.Machine.Name;

    public Dice Dice => process.Machine.Dice;

    public ClientOptions Options => options;

    public IHotStuffClient Raw { get; } = world.Chain.Awaited.Watch(process, new ReconnectingClient(options));

    public Typed.TypedClient Typed => field ??= new(Raw) { Patience = patience };
}
