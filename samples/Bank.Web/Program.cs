using Bank;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using OpenTelemetry;

// For a first try: the keys of a chain with one replica. "hotstuff keygen" makes those of more.
if (!File.Exists("genesis.json"))
{
    var (genesis, keys) = KeyGenerator.Generate("bank", replicas: 1);
    ReplicaKeyFile.Save("replica.key", keys[0]);
    genesis.Save("genesis.json");
}

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddHotStuffReplica<Ledger>();
builder.Services.AddHotStuffClient();
builder.Services.AddSingleton<BankClient>();
builder.Services.AddHealthChecks().AddHotStuffReplica();

// A request that lacks an account or an amount is refused before it becomes a command.
builder.Services.ConfigureHttpJsonOptions(options =>
{
    options.SerializerOptions.RespectNullableAnnotations = true;
    options.SerializerOptions.RespectRequiredConstructorParameters = true;
});

// Metrics and traces go where the environment says: OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317
var telemetry = builder.Services.AddOpenTelemetry()
    .WithMetrics(metrics => metrics.AddHotStuffInstrumentation())
    .WithTracing(traces => traces.AddHotStuffInstrumentation());
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
    telemetry.UseOtlpExporter();

var app = builder.Build();

// Without an answer from the replicas, it may not be known whether a transfer was executed.
app.Use(async (context, next) =>
{
    try
    {
        await next(context);
    }
    catch (HotStuffClientException problem)
    {
        var status = problem is { Reason: ClientFailure.CommandTooLarge, MayHaveRun: false } ? 413 : 503;
        await Results.Problem($"{problem.Reason}: {problem.Message}", statusCode: status).ExecuteAsync(context);
    }
});

app.MapPost("/accounts", async (OpenAccount open, BankClient bank) => Reply(await bank.OpenAsync(open.Account, open.Deposit)));
app.MapPost("/transfers", async (Transfer transfer, BankClient bank) =>
    Reply(await bank.TransferAsync(transfer.From, transfer.To, transfer.Amount)));
app.MapGet("/accounts/{account}", async (string account, bool? stale, BankClient bank) =>
    Reply(stale == true ? await bank.GetRecentBalanceAsync(account) : await bank.GetBalanceAsync(account)));

app.MapHealthChecks("/health/live", new HealthCheckOptions { Predicate = check => check.Tags.Contains("live") });
app.MapHealthChecks("/health/ready", new HealthCheckOptions { Predicate = check => check.Tags.Contains("ready") });
app.Run();

static IResult Reply(Answer answer) => answer.Outcome switch
{
    Outcome.Done => Results.Ok(answer),
    Outcome.NoSuchAccount => Results.NotFound(answer),
    Outcome.AccountExists or Outcome.NotEnoughMoney => Results.Conflict(answer),
    _ => Results.BadRequest(answer),
};
