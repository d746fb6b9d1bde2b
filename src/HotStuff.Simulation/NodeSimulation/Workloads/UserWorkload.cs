using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>A user's typed service. <paramref name="NewClients"/> is called once for each seed.</summary>
internal sealed record UserService(Func<TypedStateMachine> NewMachine, Func<UserClients> NewClients, int TypedFormat);

/// <summary>The requests and the invariant of a user's service, in one run.</summary>
internal sealed record UserClients(Func<TypedClient, Random, Task> Request, Func<TypedClient, Task> Invariant);

/// <summary>
/// Runs a <see cref="UserService"/>. A client of its own checks the invariant during the faults, and once more at the end.
/// </summary>
internal sealed class UserWorkload(NodeWorld world, UserService service) : Workload(world)
{
    private readonly UserClients _clients = service.NewClients();
    private readonly int _version = service.NewMachine().LatestVersion;
    private SimulatedClient _auditor = null!;

    // The user's invariant may count the commands that were acknowledged.
    public override bool CanResume => false;

    public override IStateMachine CreateMachine(int version) => FailOnException(World, service.NewMachine());

    /// <summary>A client would only learn that its request has failed, and nobody would learn it of a timer.</summary>
    public static IStateMachine FailOnException(NodeWorld world, IStateMachine machine)
    {
        (machine as TypedStateMachine)?.Failures.Listener = (name, exception) =>
            world.Fail(Checks.Invariant, $"{name} has thrown {exception.GetType().Name}: {exception.Message}", exception);
        return machine;
    }

    public override void Start()
    {
        if (_version <= World.Operator.Current.StateMachineVersion)
            StartClients();
        else
            World.Operator.Activate(_version, StartClients);
    }

    public override async Task FinishAsync(SimulatedProcess judge)
    {
        await _auditor.Process.Run(CheckAsync);
        new CommandTally(World, service.NewMachine()).CountChain();
    }

    private void StartClients()
    {
        base.Start();
        _auditor = NewClient("auditor");
        World.Await("the invariant to be checked", _auditor.Process, async () =>
        {
            while (!World.IsHealed)
            {
                await _auditor.Process.Delay(World.Plan.Think);
                await CheckAsync();
            }
        });
    }

    protected override async Task RequestAsync(SimulatedClient client)
    {
        try
        {
            await _clients.Request(OwnerClients.Of(World, client).Pick(), new Random(client.Dice.Below(int.MaxValue)));
        }
        catch (RefusedException refusal) when (refusal.Kind is RefusalKind.Refused or RefusalKind.TooLate)
        {
            // Random requests are often refused.
        }
        catch (HotStuffClientException denial) when (denial.Reason == ClientFailure.Denied)
        {
            // A random owner often lacks the right.
        }
        catch (Exception exception) when (exception is not HotStuffClientException)
        {
            World.Fail(Checks.Invariant, $"a request of {client.Name} failed: {exception.Message}", exception);
        }
    }

    private Task<bool> CheckAsync() => PersistAsync(_auditor.Process, async () =>
    {
        try
        {
            await _clients.Invariant(OwnerClients.Of(World, _auditor).First);
        }
        catch (Exception exception) when (exception is not HotStuffClientException { Reason: not ClientFailure.Denied })
        {
            World.Fail(Checks.Invariant, exception.Message, exception);
        }

        return true;
    });
}
