using System.Text;
using HotStuff.Hosting;
using HotStuff.Typed;
using Invoices;
using PrivateValues;

// Each member runs this program in its own folder: see README.md.
// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 8 * SaltedValue.MaxValueBytes);
builder.Services.AddTypedReplica<InvoiceBook>().AddPrivateValues().AddStrictJson();
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks().AddHotStuffReplica();

var app = builder.Build();
app.UseStatusCodePages();
// Whoever calls this API acts as the member, so it needs the token in the file api.token.
app.UseApiToken();
app.UseValueProblems();
app.MapHealthChecks("/health").AllowAnonymous();

var api = app.MapGroup("/invoices");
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
