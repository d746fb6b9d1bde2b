using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Depot;
using HotStuff.Hosting;
using HotStuff.PrivateValues;
using HotStuff.Typed;

const int PerPart = 250;
const int InFlight = 2000;

var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
if (builder.Configuration["Download"] is { } file)
{
    // The benchmark's baseline: a web server without a replica.
    var server = builder.Build();
    server.MapGet("/", () => Results.File(file));
    await server.RunAsync();
    return;
}

builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = null);
builder.Services.AddTypedReplica<Lots>().AddPrivateValues();
builder.Services.AddHealthChecks();

var app = builder.Build();
app.UseRefusals<RefusalKind>(_ => 409);
var api = app.MapGroup("").AllowAnonymous();
app.MapHealthChecks("/health");

// Each value repeats the text, and ends with its number.
api.MapPut("/lots/{lot}", (
    string lot, int count, int bytes, string text, string readers, DateTimeOffset? eraseAt, PrivateValueClient values, TypedClient chain) =>
    EachAsync((count + PerPart - 1) / PerPart, InFlight / PerPart, async part =>
    {
        var numbers = Enumerable.Range(part * PerPart, Math.Min(PerPart, count - (part * PerPart)));
        var shared = await Task.WhenAll(numbers.Select(number =>
            values.ShareAsync(new MemoryStream(Content(text, number, bytes)), readers.Split(','), eraseAt, request: $"{lot}/{number}")));
        await chain.SendAsync(new Store(lot, part, [.. shared]));
    }));
api.MapDelete("/lots/{lot}", async (string lot, TypedClient chain) =>
    await EachAsync((await CountAsync(lot, chain)).Count, 8, part => chain.SendAsync(new Erase(lot, part))));
api.MapGet("/lots/{lot}", async (string lot, TypedClient chain) => (await CountAsync(lot, chain)).Aggregate(
    new Counts(0, 0, 0, 0), (a, b) => new(a.Values + b.Values, a.Erased + b.Erased, a.Undelivered + b.Undelivered, a.Held + b.Held)));
api.MapGet("/lots/{lot}/{number}", async (string lot, int number, PrivateValueClient values, TypedClient chain) =>
    Results.File(await values.OpenAsync(await FindAsync(lot, number, chain))));
api.MapGet("/lots/{lot}/{number}/value", FindAsync);
api.MapDelete("/lots/{lot}/{number}", async (string lot, int number, PrivateValueClient values, TypedClient chain) =>
    await values.EraseAsync(await FindAsync(lot, number, chain)));
api.MapGet("/self", async (TypedClient chain) => await chain.GetSelfAsync() is { } self
    ? $"{self.Name} {self.Id} is {(await chain.QueryOwnReplicaAsync(new GetCaller())).Answer} to its own replica"
    : "nobody");

// The benchmark's routes return seconds.
api.MapPost("/plain", (int count, TypedClient chain) =>
    TimeAsync(() => EachAsync(count, InFlight, number => chain.SendAsync(new Add($"sum-{number % 1000}", 1)))));
api.MapPost("/small", (int count, string reader, PrivateValueClient values, TypedClient chain) => TimeAsync(async () =>
{
    var (lot, content, last) = ($"{Guid.NewGuid()}", Content("value", 0, 1000), new ConcurrentQueue<PrivateValue>());
    await EachAsync(count / PerPart, InFlight / PerPart, async part =>
    {
        var shared = await Task.WhenAll(Enumerable.Range(0, PerPart).Select(_ => values.ShareAsync(new MemoryStream(content), [reader])));
        await chain.SendAsync(new Store(lot, part, [.. shared]));
        if (part % 4 == 0 || (part * PerPart) >= count - InFlight)
            last.Enqueue(shared[^1]);
    });
    await EachAsync(last.Count, 16, _ => last.TryDequeue(out var value) ? WhenDeliveredAsync(value, values) : Task.CompletedTask);
}));
api.MapPut("/files/{lot}", (string lot, string reader, Stream body, PrivateValueClient values, TypedClient chain) => TimeAsync(async () =>
{
    var value = await values.ShareAsync(body, [reader]);
    await chain.SendAsync(new Store(lot, 0, [value]));
}));
api.MapGet("/files/{lot}", (string lot, PrivateValueClient values, TypedClient chain) =>
    TimeAsync(async () => await (await values.OpenAsync(await FindAsync(lot, 0, chain))).DisposeAsync()));
await app.RunAsync();

static byte[] Content(string text, int number, int bytes) =>
    Encoding.ASCII.GetBytes($"{string.Concat(Enumerable.Repeat(text, (bytes / text.Length) + 1))[..(bytes - 10)]}{number:D10}");

static Task EachAsync(int count, int inFlight, Func<int, Task> action) =>
    Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = inFlight }, (number, _) => new ValueTask(action(number)));

static async Task<PrivateValue> FindAsync(string lot, int number, TypedClient chain) =>
    (await chain.ReadAsync(new GetPart(lot, number / PerPart)))[number % PerPart];

static async Task<List<Counts>> CountAsync(string lot, TypedClient chain)
{
    var parts = new List<Counts>();
    while (await chain.ReadAsync(new CountPart(lot, parts.Count)) is { Values: > 0 } part)
        parts.Add(part);
    return parts;
}

static async Task WhenDeliveredAsync(PrivateValue value, PrivateValueClient values)
{
    while (!(await values.GetStatusAsync(value)).Undelivered.IsEmpty)
        await Task.Delay(100);
}

static async Task<double> TimeAsync(Func<Task> work)
{
    var start = Stopwatch.GetTimestamp();
    await work();
    return Math.Round(Stopwatch.GetElapsedTime(start).TotalSeconds, 3);
}
