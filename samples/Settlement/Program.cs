using HotStuff.Hosting;
using HotStuff.Typed;
using OpenTelemetry;
using Settlement;

if (args is ["reports", .. var settings])
{
    var reports = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false", .. settings]);
    reports.Services.AddTypedClient().AddSubscriber<Reports>();
    await reports.Build().RunAsync();
    return;
}

// Each member runs this program in the folder that "hotstuff provision --program" wrote for it: see docs/deploy/several-owners.md.
// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 16 * 1024);
builder.Services.AddTypedReplica<Ledger>().AddStrictJson();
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
// Whoever calls this API acts as the company, so it needs the token in the file api.token.
app.UseApiToken();
app.UseRefusals<Problem>(problem => problem == Problem.Invalid ? 400 : 409);
app.MapHealthChecks("/health").AllowAnonymous();

app.MapPost("/limits", (SetLimit limit, RequestId id, TypedClient ledger) => ledger.SendAsync(limit, id));
app.MapPost("/payments", (Pay pay, RequestId id, TypedClient ledger) => ledger.SendWithReceiptAsync(pay, id));
app.MapGet("/payments/{id:guid}", (Guid id, TypedClient ledger) => ledger.ReadWithReceiptAsync(new GetPayment(id)));
app.MapDelete("/payments/{payment:guid}", (Guid payment, RequestId id, TypedClient ledger) =>
    ledger.SendAsync(new DeletePayment(payment), id));
app.MapGet("/positions", (TypedClient ledger) => ledger.ReadWithReceiptAsync(new GetPositions()));
app.MapGet("/companies", (TypedClient ledger) => ledger.GetOwnersAsync());
app.MapChanges("/changes");
await app.RunAsync();
