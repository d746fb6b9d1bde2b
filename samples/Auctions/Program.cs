using Auctions;
using HotStuff.Hosting;
using HotStuff.Typed;

// To reload appsettings.json, the host would watch all subfolders, and wake up for every write to the replica's data directory.
var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);

// In Development, the first run creates a chain with one replica and one owner. "hotstuff up --program" runs several.
builder.UseDevelopmentChain(new AuctionHouse());

// A command has at most 256 KiB, so a much larger body is not worth parsing.
builder.WebHost.ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 1024 * 1024);
builder.Services.AddTypedReplica<AuctionHouse>().AddStrictJson();
builder.Services.AddProblemDetails().AddOpenApi();
builder.Services.AddHealthChecks().AddHotStuffReplica();
#if jwt

// Every route needs a token, unless it allows anonymous callers. The section Authentication:Schemes:Bearer names the issuer.
builder.Services.AddAuthentication().AddJwtBearer();
builder.Services.AddAuthorizationBuilder().AddFallbackPolicy("user", policy => policy.RequireAuthenticatedUser());
#endif

var app = builder.Build();
app.UseStatusCodePages();
#if jwt
app.UseAuthentication();
app.UseAuthorization();
#else
// Whoever calls the routes acts as this member, so they need the token in the file api.token.
if (!app.Environment.IsDevelopment())
    app.UseApiToken();
#endif
app.UseRefusals<Problem>(problem => problem switch { Problem.Invalid => 400, Problem.NoSuchLot => 404, _ => 409 });
app.MapPost("/lots", (OpenLot open, RequestId id, TypedClient house) => house.SendAsync(open, id));
app.MapPost("/bids", (PlaceBid bid, RequestId id, TypedClient house) => house.SendAsync(bid, id));
app.MapGet("/lots/{lot:guid}", (Guid lot, TypedClient house) => house.ReadAsync(new GetLot(lot)));
app.MapGet("/owners", (TypedClient house) => house.GetOwnersAsync());
#if jwt
// The feed has the commands and rows of all users.
app.MapChanges("/changes").RequireAuthorization(policy => policy.RequireRole("auditor"));
#else
app.MapChanges("/changes");
#endif
app.MapHealthChecks("/health").AllowAnonymous();
app.MapOpenApi().AllowAnonymous();
await app.RunAsync();
