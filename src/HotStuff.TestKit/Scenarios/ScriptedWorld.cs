using System.Runtime.ExceptionServices;
using Akka.Actor.Internal;
using HotStuff.Crypto;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>A simulation run without random faults and clients, which a test advances step by step from its own threads.</summary>
internal sealed class ScriptedWorld
{
    private const int TraceLines = 20;

    private static readonly TimeSpan Latency = TimeSpan.FromMicroseconds(100);

    private int _isEntered;

    public ScriptedWorld(Func<IStateMachine> machine, ActorClusterOptions options)
    {
        var spec = new NodeSpec
        {
            Protocol = options.Chain.Protocol,
            Replicas = options.Replicas,
            Faults = [],
            NewWorkload = world => new NoClients(world, machine),
            Adjust = plan => Calm(plan).WithChain(options.Chain, options.Authorities),
        };
        World = new NodeWorld(options.Seed, spec, isTraced: false);
        World.Operator.Found();
        var defaults = NodePlan.Defaults;
        var settings = options.Settings(defaults with
        {
            Tls = TlsMode.Off,
            Ops = defaults.Ops with { Enabled = false },
            // The longer timeout of the first views allows for JIT compilation, which takes no virtual time.
            Pacemaker = defaults.Pacemaker with { StartTimeout = TimeSpan.Zero },
            RecordsMetrics = false,
        });
        foreach (var node in World.Nodes)
            (node.Settings, node.Machine.DiskDelay) = (settings, Latency);
    }

    public NodeWorld World { get; }

    public bool IsDisposed { get; set; }

    /// <summary>An exception from the test's own code inside the run, where a replica would otherwise catch it.</summary>
    public ExceptionDispatchInfo? TestFailure { get; set; }

    /// <summary>Runs an action that changes the world, apart from the test's ambient state.</summary>
    public void Enter(Action action)
    {
        ObjectDisposedException.ThrowIf(IsDisposed, typeof(ActorCluster));
        if (Interlocked.Exchange(ref _isEntered, 1) == 1)
        {
            throw new InvalidOperationException(
                "The cluster is busy with another call. Do not change it from a condition, a message filter or a second thread.");
        }

        // Akka's TestKit makes its TestActor the implicit sender on the test's thread, where the replicas run too.
        var (context, actor) = (SynchronizationContext.Current, InternalCurrentActorCellKeeper.Current);
        SynchronizationContext.SetSynchronizationContext(null);
        InternalCurrentActorCellKeeper.Current = null;
        World.Agenda.MoveToCurrentThread();
        try
        {
            ThrowIfFailed();
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
            InternalCurrentActorCellKeeper.Current = actor;
            Volatile.Write(ref _isEntered, 0);
        }
    }

    /// <summary>Runs events until the condition holds; false if the time has passed first.</summary>
    public bool Run(TimeSpan duration, Func<bool> condition)
    {
        var holds = false;
        Enter(() =>
        {
            var end = World.Agenda.Now + duration;
            for (var hasRun = true; !(holds = condition()) && hasRun; ThrowIfFailed())
                hasRun = World.RunNext(end);
        });
        return holds;
    }

    /// <summary>Starts work in a process at once, so that requests keep the order of the test's calls.</summary>
    public Task<T> Begin<T>(SimulatedProcess process, Func<Task<T>> work)
    {
        Task<T> begun = null!;
        Enter(() => process.Execute(() => begun = work()));
        return begun;
    }

    public TestKitException Failure(string message, Exception? cause = null) =>
        new($"{message}\nIn virtual seconds:\n{string.Join('\n', World.Trace.TakeLast(TraceLines))}", cause);

    private static NodePlan Calm(NodePlan plan) => plan with
    {
        HasArchives = false,
        IsWatched = false,
        Latency = Latency,
        Bandwidth = 1_000_000_000,
        Window = 1 << 20,
    };

    private void ThrowIfFailed()
    {
        TestFailure?.Throw();
        if (World.Violation is { } violation)
            throw Failure($"The cluster fails the check {violation}", violation.Cause);
    }

    private sealed class NoClients(NodeWorld world, Func<IStateMachine> machine) : Workload(world)
    {
        public override IStateMachine CreateMachine(int version) => UserWorkload.FailOnException(World, machine());

        public override Task FinishAsync(SimulatedProcess judge) => Task.CompletedTask;

        protected override Task RequestAsync(SimulatedClient client) => Task.CompletedTask;
    }
}
