// One node of a sharded Akka.NET application. README.md shows how to run it.
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Sharding;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
var seedPort = settings.GetValue("seed-port", 9551);
var (port, genesis, database) = (settings.GetValue("port", seedPort), settings["genesis"] ?? "local/genesis.json", Database.From(settings));
if (settings["move"] is { } direction)
    return await MoveCommand.RunAsync(direction, genesis, database, settings.GetValue<long?>("offset"));

builder.Services.AddHealthChecks();
builder.Services.AddAkka("bank", akka =>
    _ = database is null ? akka.WithBank(genesis, port, seedPort) : akka.WithBank(database, port, seedPort));

var app = builder.Build();
var timeout = TimeSpan.FromSeconds(30);
app.MapPost("/accounts/{id:maxlength(64)}/deposits/{cents:int:min(1)}", (string id, int cents, IRequiredActor<Account> accounts) =>
    accounts.ActorRef.Ask<long>(new ShardingEnvelope(id, new Deposit(cents)), timeout));
app.MapGet("/accounts/{id:maxlength(64)}", (string id, IRequiredActor<Account> accounts) =>
    accounts.ActorRef.Ask<long>(new ShardingEnvelope(id, new GetBalance()), timeout));
app.MapGet("/total", (IRequiredActor<Total> total) => total.ActorRef.Ask<long>(new GetBalance(), timeout));
app.MapHealthChecks("/health");
await app.RunAsync();
return 0;
