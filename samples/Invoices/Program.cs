using System.Security.Cryptography;
using System.Text;
using HotStuff.Hosting;
using HotStuff.Typed;
using Invoices;
using PrivateValues;

// Each member runs this program in its own folder: see README.md.
// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 8 * SaltedValue.MaxValueBytes);
builder.Services.AddTypedReplica<InvoiceBook>().AddPrivateValues().AddStrictJson(rejectNullElements: true);
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks().AddHotStuffReplica();

var app = builder.Build();
app.UseStatusCodePages();
app.UseValueProblems();
app.MapHealthChecks("/health");

// Whoever calls this API acts as the member, so it needs a token from the member's private folder.
var isNew = !File.Exists("api.token");
if (isNew)
    await File.WriteAllTextAsync("api.token", RandomNumberGenerator.GetHexString(64, lowercase: true));
if (!OperatingSystem.IsWindows() && isNew)
    File.SetUnixFileMode("api.token", UnixFileMode.UserRead | UnixFileMode.UserWrite);
var authorization = Encoding.UTF8.GetBytes($"Bearer {(await File.ReadAllTextAsync("api.token")).Trim()}");
var api = app.MapGroup("/invoices").AddEndpointFilter(async (call, next) =>
    CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes($"{call.HttpContext.Request.Headers.Authorization}"), authorization)
        ? await next(call)
        : Results.Unauthorized());

api.MapPut("/{id:guid}", (Guid id, NewInvoice bill, ValueClient values, TypedClient book, CancellationToken aborted) =>
    values.ShareAsync(id, Encoding.UTF8.GetBytes(bill.Document), bill.EraseAt, commitment => book.SendWithReceiptAsync(
        new SendInvoice(id, bill.Payer, bill.Cents, bill.Reference, commitment, bill.EraseAt), cancellationToken: aborted), aborted));
api.MapDelete("/{id:guid}/document", (Guid id, ValueClient values, CancellationToken aborted) => values.EraseAsync(id, aborted));
api.MapGet("", (string? cursor, TypedClient book) => book.ReadAsync(new ListUnpaid(cursor)));
api.MapGet("/{sender}/{id:guid}", (string sender, Guid id, TypedClient book) => book.ReadAsync(new GetInvoice(sender, id)));
api.MapPost("/{sender}/{id:guid}/payment", (string sender, Guid id, TypedClient book) => book.SendAsync(new PayInvoice(sender, id)));
api.MapDelete("/{sender}/{id:guid}", (string sender, Guid id, TypedClient book) => book.SendAsync(new DeclineInvoice(sender, id)));
api.MapGet("/{sender}/{id:guid}/document", async (string sender, Guid id, ValueClient values, TypedClient book) =>
{
    var copy = await values.OpenAsync((await book.ReadAsync(new GetInvoice(sender, id))).Document);
    return new { Document = Encoding.UTF8.GetString(copy.Value), Salt = Convert.ToBase64String(copy.Salt) };
});
await app.RunAsync();
