using System.Security.Cryptography;
using System.Text;
using HotStuff.Hosting;
using HotStuff.Typed;
using OpenTelemetry;
using Settlement;

if (args is ["reports", .. var settings])
{
    await Reports.RunAsync(settings);
    return;
}

// Each member runs this program in the folder that "hotstuff provision --program" wrote for it: see docs/deploy/several-owners.md.
// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 16 * 1024);
builder.Services.AddTypedReplica<Ledger>().AddStrictJson(rejectNullElements: true);
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks().AddHotStuffReplica();

// To export metrics and traces, set OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
{
    builder.Services.AddOpenTelemetry()
        .WithMetrics(metrics => metrics.AddHotStuffInstrumentation())
        .WithTracing(traces => traces.AddSource("Microsoft.AspNetCore").AddHotStuffInstrumentation())
        .UseOtlpExporter();
}

var app = builder.Build();
app.UseStatusCodePages();
app.UseRefusals<Problem>(problem => problem == Problem.Invalid ? 400 : 409);
app.MapHealthChecks("/health");

// Whoever calls this API acts as the company, so it needs a token from the company's private folder.
if (!File.Exists("api.token"))
    await File.WriteAllTextAsync("api.token", RandomNumberGenerator.GetHexString(64, lowercase: true));
var authorization = Encoding.UTF8.GetBytes($"Bearer {(await File.ReadAllTextAsync("api.token")).Trim()}");
var api = app.MapGroup("").AddEndpointFilter(async (call, next) =>
    CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes($"{call.HttpContext.Request.Headers.Authorization}"), authorization)
        ? await next(call)
        : Results.Unauthorized());

api.MapPost("/limits", (SetLimit limit, RequestId id, TypedClient ledger) => ledger.SendAsync(limit, id));
api.MapPost("/payments", (Pay pay, RequestId id, TypedClient ledger) => ledger.SendWithReceiptAsync(pay, id));
api.MapGet("/payments/{id:guid}", (Guid id, TypedClient ledger) => ledger.ReadWithReceiptAsync(new GetPayment(id)));
api.MapDelete("/payments/{payment:guid}", (Guid payment, RequestId id, TypedClient ledger) =>
    ledger.SendAsync(new DeletePayment(payment), id));
api.MapGet("/positions", (TypedClient ledger) => ledger.ReadWithReceiptAsync(new GetPositions()));
api.MapGet("/companies", (TypedClient ledger) => ledger.GetOwnersAsync());
api.MapChanges("/changes");
await app.RunAsync();
