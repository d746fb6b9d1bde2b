using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Client.Tests.Worlds;

/// <content>The load and the checks. Each command increments a key of its own, so the value counts its executions.</content>
internal sealed partial class ClientWorld
{
    private readonly List<int> _acknowledged = [];
    private HealthyPeriod? _healthy;
    private int _commands;
    private bool _isNight;

    private static byte[] Get(int command) => KeyValueCommand.Get(BitConverter.GetBytes(command));

    private static int ExecutionsIn(ReadOnlyMemory<byte> result) =>
        KeyValueResult.TryRead(result)!.Value is { IsEmpty: false } value ? int.Parse(value.Span, CultureInfo.InvariantCulture) : 0;

    private void StartClients()
    {
        _ = Start(() => UseAsync("busy", () => _isNight ? Seconds(60, 300) : Dice.Chance(100) ? Seconds(9, 12) : Seconds(0, 2)));
        _ = Start(() => UseAsync("slow", () => Seconds(_isNight ? 11 : 5, 14)));
        _ = Start(() => UseAsync("rare", () => _isNight ? Seconds(60, 300) : Seconds(25, 45)));
        Churn(1);
    }

    /// <summary>
    /// Opens sessions with one command each. Except during a simulated night, they evict an idle session from the table within 30 s.
    /// </summary>
    private void Churn(int number)
    {
        var (chain, gateway) = (Genesis.ChainId, Dice.Pick(Replicas));
        var session = new ModelClientSigner(chain, number, gateway.State.Height);
        Submit(gateway, CommandSegment.Create(chain, session, 1, new Height(long.MaxValue), [KeyValueCommand.Noop([])]));
        Time.Schedule(_isNight ? Seconds(9, 10) : Seconds(1, 2), () => Churn(number + 1));
    }

    private async Task UseAsync(string name, Func<TimeSpan> pause)
    {
        var options = new ClientOptions { Genesis = Genesis, TimeProvider = Time, Runtime = new SimulatedRuntime(this) };
        var client = await HotStuffClient.ConnectAsync(options with { Gateways = Dice.Pick(Enum.GetValues<GatewayChoice>()) });
        while (true)
        {
            await Task.Delay(pause(), Time);
            var (period, commands) = (_healthy, Enumerable.Range(_commands, Dice.Between(1, 3)).ToList());
            _commands += commands.Count;
            try
            {
                await Task.WhenAll(commands.Select(command => IncrementAsync(client, command)));
                if (Dice.Chance(200))
                {
                    var (asked, read) = (_cluster.Now, await client.QueryAsync(Get(commands[0])));
                    Assert.True(ExecutionsIn(read.Result) == 1 || !_acknowledged.Contains(commands[0]), $"{name} misses its own write");
                    if (period is not null && period == _healthy)
                        Assert.True(_cluster.Now - asked < options.ResendAfter, $"{name} waits {_cluster.Now - asked} for a query");
                }

                Note($"{name} has results from command {commands[0]} on, in a session born at {client.ClientId.Birth}");
                period?.Answered.Add(name);
            }
            catch (HotStuffClientException failure)
            {
                Note($"{name}: {failure.Message}");
                // The fault before a healthy period may cost each client one session.
                var isExpired = failure.Reason == ClientFailure.SessionExpired;
                if (period is not null && period == _healthy && !(isExpired && period.Expired.Add(name)))
                    Assert.Fail($"{name} fails in a healthy cluster: {failure.Message}");
            }
        }
    }

    private async Task IncrementAsync(HotStuffClient client, int command)
    {
        var result = await client.SubmitAsync(KeyValueCommand.Increment(BitConverter.GetBytes(command), 1));
        Assert.Equal(1, ExecutionsIn(result.Result));
        _acknowledged.Add(command);
    }

    private void RequireAnswers()
    {
        Note("healthy");
        var answered = (_healthy = new HealthyPeriod([], [])).Answered;
        Assert.True(RunUntil(() => answered.Count == 3, TimeSpan.FromMinutes(3)), $"answered are only: {string.Join(", ", answered)}");
    }

    private void RequireExactlyOnce()
    {
        var gateway = Gateways[Replicas.MaxBy(replica => replica.State.Height)!.Node];
        for (var command = 0; command < _commands; command++)
        {
            var times = ExecutionsIn(gateway.Query(Get(command)));
            Assert.True(times == 1 || (times == 0 && !_acknowledged.Contains(command)), $"command {command} ran {times} times");
        }
    }

    private sealed record HealthyPeriod(HashSet<string> Answered, HashSet<string> Expired);
}
