using Auctions;
using HotStuff.Hosting;
using HotStuff.Typed;

// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);

// The first run creates a chain with one replica and one owner. "hotstuff up --program" runs several.
if (builder.Environment.IsDevelopment())
    builder.UseDevelopmentChain(new AuctionHouse());

// A command has at most 64 KiB, so a much larger body is not worth parsing.
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 512 * 1024);
builder.Services.AddTypedReplica<AuctionHouse>().AddStrictJson();
builder.Services.AddProblemDetails().AddOpenApi();
builder.Services.AddHealthChecks().AddHotStuffReplica();

var app = builder.Build();
app.UseStatusCodePages();
app.UseRefusals<Problem>(problem => problem switch { Problem.Invalid => 400, Problem.NoSuchLot => 404, _ => 409 });
app.MapPost("/lots", (OpenLot open, RequestId id, TypedClient house) => house.SendAsync(open, id));
app.MapPost("/bids", (PlaceBid bid, RequestId id, TypedClient house) => house.SendAsync(bid, id));
app.MapGet("/lots/{lot:guid}", (Guid lot, TypedClient house) => house.ReadAsync(new GetLot(lot)));
app.MapGet("/owners", (TypedClient house) => house.GetOwnersAsync());
app.MapChanges("/changes");
app.MapHealthChecks("/health");
app.MapOpenApi();
await app.RunAsync();
