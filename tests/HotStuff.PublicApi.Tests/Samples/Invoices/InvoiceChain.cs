using HotStuff.Client;
using HotStuff.TestKit;
using HotStuff.Typed;
using Invoices;
using PrivateValues;

namespace HotStuff.Samples.Tests;

/// <summary>The rules of samples/Invoices in memory, with three members.</summary>
internal sealed class InvoiceChain
{
    public InvoiceChain()
    {
        var chain = new InMemoryClient(new InvoiceBook(), clock: Clock) { Version = 2 };
        (Alpha, Beta, Gamma) = (new(chain.As("alpha")), new(chain.As("beta")), new(chain.As("gamma")));
        EraseAt = Clock.GetUtcNow().AddDays(30);
    }

    public TestClock Clock { get; } = new();

    public DateTimeOffset EraseAt { get; }

    public TypedClient Alpha { get; }

    public TypedClient Beta { get; }

    public TypedClient Gamma { get; }

    public static ValueKey AlphasKey(Guid id) => new(TestAuthorities.OwnerOf("alpha"), id);

    public SendInvoice ToBeta(Guid id, string commitment) => new(id, "beta", 2500, "order 17", commitment, EraseAt);

    public async Task<ValueRow> RowAsync(Guid id) => (await Alpha.ReadAsync(new GetInvoice("alpha", id))).Document;
}
