using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>A client that may only read one scope, until an administrator revokes its key. It also tries what it may not do.</summary>
internal sealed class Tenant(NodeWorld world, Workload workload)
{
    /// <summary>A key of the key-value store, the event store's space, and the name of the ledger's first account.</summary>
    public const string Scope = "key-a";

    private readonly SimulatedClient _client = workload.NewClient("tenant", own => world.Operator.Grant(own, ClientRights.Read, Scope));

    private readonly SimulatedClient _administrator =
        workload.NewClient("administrator", own => world.Operator.Grant(own, ClientRights.Administer));

    public void Start() => world.Await("the tenant to be served and revoked", _client.Process, RunAsync);

    private async Task RunAsync()
    {
        var (allowed, forbidden) = workload.RequestsOf(_client);
        var revocation = RightsCommand.Revoke(_client.Options.Credentials!.Grant.ClientKey.Span);
        await _client.Process.Delay(_client.Dice.Between(TimeSpan.Zero, world.Plan.Healed));
        await ExpectAsync(_client.Dice.Pick(forbidden), isAllowed: false, "a request beyond its rights");
        await ExpectAsync(() => _client.Raw.SubmitAsync(revocation).AsTask(), isAllowed: false, "a revocation");
        await ExpectAsync(allowed, isAllowed: true, "a read of its scope");

        await _administrator.Process.Run(() => workload.PersistAsync(_administrator.Process, async () =>
            await _administrator.Raw.SubmitAsync(revocation) is { Status: CommandStatus.Executed }
                ? true
                : throw new HotStuffClientException(ClientFailure.TimedOut, "the result of the revocation is lost")));
        await _client.Process.Run(() => ExpectAsync(allowed, isAllowed: false, "a read after its key was revoked"));
    }

    private async Task ExpectAsync(Func<Task> request, bool isAllowed, string what)
    {
        var denial = await workload.PersistAsync(_client.Process, async () =>
        {
            try
            {
                await request();
                return null;
            }
            catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.Denied)
            {
                return failure.Message;
            }
        });
        if (isAllowed != denial is null)
            world.Fail(Checks.Rights, $"the tenant was {(isAllowed ? "denied" : "allowed")} {what}: {denial}");
    }
}
