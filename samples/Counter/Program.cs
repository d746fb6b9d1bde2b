using HotStuff;
using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder(args);
// In Development, the first run creates a chain with one replica and one owner. "hotstuff up --program" runs several.
builder.UseDevelopmentChain(new Counter());
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddTypedReplica<Counter>();
builder.Services.AddHostedService<Clicker>();

Console.WriteLine($"Press Ctrl-C to stop process {Environment.ProcessId}. The next run continues counting.");
await builder.Build().RunAsync();

public sealed record Add(string Name, long Number) : ICommand<long>;

public sealed class Counter : TypedStateMachine
{
    private readonly Table<string, long> _sums = new("sums");

    public long Apply(Add add) => _sums[add.Name] = checked(_sums.GetValueOrDefault(add.Name) + add.Number);
}

/// <summary>A client that adds 1 every second.</summary>
internal sealed class Clicker(TypedClient client) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                var sum = await client.SendAsync(new Add("clicks", 1), cancellationToken: stoppingToken);
                Console.WriteLine($"counter: {sum}");
            }
            catch (HotStuffException problem)
            {
                Console.WriteLine($"no result: {problem.Message}");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }
}
