using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Hosting;
using HotStuff.Typed;

var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
builder.Services.AddTypedReplica<Notary>().AddStrictJson();
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks().AddHotStuffReplica();

var app = builder.Build();
app.UseRefusals<Problem>(_ => 409);
var api = app.MapGroup("").AllowAnonymous();

// The host makes up the content, which saves the CPU time of sending and parsing it.
api.MapPost("/documents/{document}", (long document, int bytes, RequestId id, TypedClient notary) =>
    notary.SendAsync(new Register(document, Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes / 4 * 3))), id));
api.MapGet("/numbers", (long first, int count, TypedClient notary) => notary.ReadAsync(new GetNumbers(first, count)));
api.MapGet("/executed", () => Notary.Executed);
app.MapChanges("/changes").AllowAnonymous();
app.MapHealthChecks("/health", new()
{
    ResponseWriter = (context, report) => context.Response.WriteAsJsonAsync(
        $"{report.Status} ({string.Join("; ", report.Entries.Values.Select(entry => entry.Description).OfType<string>())})"),
});
await app.RunAsync();

public sealed record Register(long Document, string Content) : ICommand<long>;
public sealed record GetNumbers(long First, int Count) : IQuery<ImmutableArray<long>>;

/// <summary>The digest covers all documents, in their order.</summary>
public sealed record Totals(long Count = 0, long Bytes = 0, long Duplicates = 0, string Digest = "");

public enum Problem { Empty }

/// <summary>Gives each document the next number.</summary>
public sealed class Notary : TypedStateMachine
{
    private readonly Table<long, long> _numbers = new("numbers");
    private readonly Table<int, Totals> _totals = new("totals");

    /// <summary>The totals after this process's last command. Unlike a query, this shows one replica, and needs no network.</summary>
    public static Totals Executed { get; private set; } = new();

    public long Apply(Register register)
    {
        Refuse(register.Content.Length == 0, Problem.Empty);
        var old = _totals.GetValueOrDefault(0) ?? new Totals();
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{old.Digest} {register.Document} {register.Content}"));
        var duplicates = old.Duplicates + (_numbers.ContainsKey(register.Document) ? 1 : 0);
        Executed = _totals[0] = new Totals(old.Count + 1, old.Bytes + register.Content.Length, duplicates, Convert.ToHexString(digest));
        return _numbers[register.Document] = old.Count + 1;
    }

    public ImmutableArray<long> Query(GetNumbers get) =>
        [.. Enumerable.Range(0, get.Count).Select(offset => _numbers.GetValueOrDefault(get.First + offset))];
}
