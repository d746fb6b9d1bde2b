using Auctions;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Typed;

// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);

// For a first try: the keys of a chain with one replica. "hotstuff keygen" makes those of more.
if (builder.Environment.IsDevelopment() && !File.Exists("genesis.json"))
{
    var (genesis, keys) = KeyGenerator.Create("development", replicas: 1);
    ReplicaKeyFile.Save("replica.key", keys[0]);
    genesis.Save("genesis.json");
}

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
app.MapChanges("/changes");
app.MapHealthChecks("/health");
app.MapOpenApi();
await app.RunAsync();
