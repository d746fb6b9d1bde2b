using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Client;
using HotStuff.Hosting;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder(args);
// In Development, the first run creates a chain with one replica and one owner. "hotstuff up --program" runs several.
builder.UseDevelopmentChain(new Counter());
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddHotStuffReplica<Counter>();
builder.Services.AddHotStuffClient();
builder.Services.AddHostedService<Clicker>();

Console.WriteLine($"Press Ctrl-C to stop process {Environment.ProcessId}. The next run continues counting.");
await builder.Build().RunAsync();

/// <summary>The state machine: a number that commands add to. Every replica has one and applies the same commands to it.</summary>
internal sealed class Counter : IStateMachine
{
    private long _value;

    public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        // A client can send anything. A malformed command changes nothing.
        if (command.Length == sizeof(long))
            _value += BinaryPrimitives.ReadInt64BigEndian(command);
        Snapshot(result);
    }

    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Snapshot(result);

    public void Snapshot(IBufferWriter<byte> destination)
    {
        BinaryPrimitives.WriteInt64BigEndian(destination.GetSpan(sizeof(long)), _value);
        destination.Advance(sizeof(long));
    }

    public void Restore(ReadOnlySpan<byte> snapshot) =>
        _value = snapshot.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(snapshot) : throw new InvalidDataException();
}

/// <summary>A client that adds 1 every second.</summary>
internal sealed class Clicker(IHotStuffClient client) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var one = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(one, 1);
        while (true)
        {
            try
            {
                var result = await client.SubmitAsync(one, stoppingToken);
                Console.WriteLine($"counter: {BinaryPrimitives.ReadInt64BigEndian(result.Result.Span)}");
            }
            catch (HotStuffClientException problem)
            {
                Console.WriteLine($"no result: {problem.Message}");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }
}
