using System.Globalization;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Random calls of two nodes over faulty links, compared with a model. PLUGIN_SEEDS=FIRST..LAST selects other seeds.</summary>
public sealed class ModelTests
{
    // A script cuts links on purpose, and expects the next call to work.
    private const string NoBreakers = """
        akka.persistence.journal.hotstuff.circuit-breaker.max-failures = 1000
        akka.persistence.snapshot-store.hotstuff.circuit-breaker.max-failures = 1000
        """;

    [Fact]
    [Trait("Run", "long")]
    public async Task The_plugin_agrees_with_the_model()
    {
        var seeds = Array.ConvertAll(
            (Environment.GetEnvironmentVariable("PLUGIN_SEEDS") ?? "1..12").Split(".."), text => int.Parse(text, CultureInfo.InvariantCulture));
        for (var seed = seeds[0]; seed <= seeds[^1]; seed++)
        {
            var chain = new InMemoryClient(new EventStore(), new() { MaxCommandBytes = 8192 });
            Tap first = new(chain), second = new(chain);
            await using App one = new(first, NoBreakers, new ManualTime()), other = new(second, NoBreakers, new ManualTime());
            var script = new Script(seed, [new(0, one, first), new(1, other, second)]);

            if (await Record.ExceptionAsync(() => Task.Run(() => script.RunAsync(steps: 200))) is { } failure)
                Assert.Fail($"seed {seed}: {failure}\n{string.Join('\n', script.Trace.TakeLast(30))}");
        }
    }
}
