using HotStuff.Hosting;
using HotStuff.PrivateValues;
using HotStuff.Typed;
using Invoices;

// Each member runs this program in its own folder: see README.md.
// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = PrivateValue.MaxLength);
builder.Services.AddTypedReplica<InvoiceBook>().AddPrivateValues().AddStrictJson();
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks().AddHotStuffReplica();

var app = builder.Build();
app.UseStatusCodePages();
// Whoever calls this API acts as the member, so it needs the token in the file api.token.
app.UseApiToken();
app.UseRefusals<InvoiceProblem>(problem => problem switch
{
    InvoiceProblem.Invalid => 400,
    InvoiceProblem.NotEntitled => 403,
    InvoiceProblem.NotFound => 404,
    _ => 409,
});
app.MapHealthChecks("/health").AllowAnonymous();

var api = app.MapGroup("/invoices");
api.MapPut("/{id:guid}", async (
    Guid id, string payer, long cents, string reference, DateTimeOffset? eraseAt, Stream body, PrivateValueClient values, TypedClient book) =>
{
    // With the invoice's id as the request id, a retry gets the same document and response, even once the payer has declined.
    var document = await values.ShareAsync(body, [payer], eraseAt, request: $"{id}");
    return await book.SendAsync(new SendInvoice(id, cents, reference, document), request: $"{id}/{cents}/{reference}");
});
api.MapGet("", (string? cursor, TypedClient book) => book.ReadAsync(new ListUnpaid(cursor)));
api.MapGet("/{sender}/{id:guid}", (string sender, Guid id, TypedClient book) => book.ReadAsync(new GetInvoice(sender, id)));
api.MapPost("/{sender}/{id:guid}/payment", (string sender, Guid id, TypedClient book) => book.SendAsync(new PayInvoice(sender, id)));
api.MapPost("/{sender}/{id:guid}/sale", (string sender, Guid id, string buyer, RequestId key, TypedClient book) =>
    book.SendAsync(new SellInvoice(sender, id, buyer), key));
api.MapDelete("/{sender}/{id:guid}", (string sender, Guid id, TypedClient book) => book.SendAsync(new DeclineInvoice(sender, id)));
api.MapGet("/{sender}/{id:guid}/document", async (string sender, Guid id, PrivateValueClient values, TypedClient book) =>
    Results.File(await values.OpenAsync((await book.ReadAsync(new GetInvoice(sender, id))).Invoice.Document)));
api.MapDelete("/{sender}/{id:guid}/document", async (string sender, Guid id, PrivateValueClient values, TypedClient book) =>
    await values.EraseAsync((await book.ReadAsync(new GetInvoice(sender, id))).Invoice.Document));
await app.RunAsync();
