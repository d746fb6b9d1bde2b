using System.Net;
using System.Text.Json;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Typed.Tests.Members;
using Microsoft.AspNetCore.Builder;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

public sealed class ReceiptTests
{
    private const string Paid = """{"payer":"x","payee":"y"}""";

    [Fact]
    [Trait("Run", "long")]
    public async Task An_auditor_reads_a_payment_and_a_balance_from_their_receipts()
    {
        using var directory = new TemporaryDirectory();
        await using var cluster = await TestCluster.CreateAsync<Accounts>(new() { Chain = ChainOptions.Default, Authorities = ["alpha"] });
        var genesis = Genesis.Load(cluster.GenesisFile);
        var alpha = new TypedClient(cluster.As("alpha"));
        await alpha.SendAsync(new Open("a"));
        await alpha.SendAsync(new Open("b"));
        var file = directory.File("receipt.json");

        var paid = await alpha.SendWithReceiptAsync(new Pay("a", "b", 5), "invoice-1");
        paid.Receipt.Save(file);

        var shown = "";
        if (Receipt.Load(file).Verify(genesis, out var problem) is { } proven
            && ProvenRequest.TryRead(proven) is { } request
            && request.IsCommand<Pay, Payment>(out var pay, out _))
        {
            shown = $"{proven.Member?.Name} paid {pay.Cents} cents at {proven.Time:u}";
        }

        Assert.Equal("", problem);
        Assert.StartsWith("alpha paid 5 cents at 2", shown, StringComparison.Ordinal);

        await using var host = await WebHost.StartAsync(cluster.As("alpha"), map: MapPayments);
        host.Http.DefaultRequestHeaders.Add("Idempotency-Key", "invoice-1");
        using var response = await host.Http.PostAsJsonAsync("/payments", new Pay("a", "b", 5));
        var retry = JsonSerializer.Deserialize<WithReceipt<Payment>>(await response.Content.ReadAsStringAsync(), JsonSerializerOptions.Web)!;
        Assert.Equal(paid.Answer, retry.Answer);
        Assert.Equal(Read(paid.Receipt).RequestId, Read(retry.Receipt).RequestId);

        await cluster.KillAsync(3);
        var balance = await alpha.ReadWithReceiptAsync(new Balance("b"));
        Assert.True(Read(balance.Receipt).IsQuery<Balance, long>(out var query, out var cents));
        Assert.Equal(("b", 5, 5), (query.Account, cents, balance.Answer));
        Assert.Equal(RefusalKind.Refused, await alpha.SendWithReceiptAsync(new Open("a")).RefusalAsync());

        ProvenRequest Read(Receipt receipt) => ProvenRequest.TryRead(receipt.Verify(genesis, out _)!)!;
    }

    [Fact]
    public async Task A_chain_without_receipts_says_so_and_runs_nothing()
    {
        var chain = new InMemoryClient(new Accounts()).As("alpha");
        await using var host = await WebHost.StartAsync(chain, map: MapPayments);

        using var response = await host.Http.PostAsJsonAsync("/payments", new Pay("a", "b", 5));

        Assert.Equal((HttpStatusCode.NotImplemented, 0), (response.StatusCode, chain.Statistics.BatchesSent));
        Assert.Contains("/payments", await host.Http.GetStringAsync("/openapi/v1.json"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Pay", """{"from":"a","to":"b","cents":5}""", "\0" + Paid, true)]
    [InlineData("Pay", """{"from":"a","to":"b","cents":5}""", "\u0001" + Paid, false)]
    [InlineData("Pay", """{"from":"a","to":"b","cents":5,"isTrial":true}""", "\0" + Paid, false)]
    [InlineData("Pay", """{"from":"a","to":"b","cents":5,"cents":500}""", "\0" + Paid, false)]
    [InlineData("Quote", """{"from":"a","to":"b","cents":5}""", "\0" + Paid, false)]
    public void Only_a_successful_command_of_exactly_this_type_is_a_payment(string name, string json, string result, bool isPayment)
    {
        var request = ProvenRequest.TryRead(Command(1, name, json), System.Text.Encoding.UTF8.GetBytes(result))!;

        Assert.Equal(isPayment, request.IsCommand<Pay, Payment>(out _, out _));
    }

    [Fact]
    public void No_truncated_request_or_response_is_read()
    {
        byte[] query = [(byte)RequestKind.Query, .. Call("Balance", """{"account":"a"}""")];
        byte[] result = [0, .. new byte[8], .. "{}"u8];

        Assert.NotNull(ProvenRequest.TryRead(query, result));
        Assert.All(Enumerable.Range(0, query.Length), length => Assert.Null(ProvenRequest.TryRead(query.AsSpan(0, length), result)));
        Assert.All(Enumerable.Range(0, result.Length), length => Assert.Null(ProvenRequest.TryRead(query, result.AsSpan(0, length))));
    }

    private static void MapPayments(WebApplication app)
    {
        app.MapPost("/payments", (Pay pay, RequestId id, TypedClient accounts) => accounts.SendWithReceiptAsync(pay, id));
    }
}
