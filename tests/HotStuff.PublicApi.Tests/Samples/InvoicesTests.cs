using System.Net;
using HotStuff.Client;
using HotStuff.TestKit;
using Invoices;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace HotStuff.Samples.Tests;

/// <summary>The web API of samples/Invoices, with a host for each member on one chain in memory.</summary>
public sealed class InvoicesTests : IDisposable
{
    private static readonly string Id = $"{Guid.NewGuid()}";

    private readonly TemporaryDirectory _folder = new();
    private readonly WebApplicationFactory<InvoiceBook> _factory = new();
    private readonly InMemoryClient _chain = new(new InvoiceBook());

    public void Dispose()
    {
        _factory.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Only_the_payer_reads_and_pays_an_invoice_and_only_once_it_has_the_document()
    {
        var (alpha, gamma) = (Start("alpha"), Start("gamma"));
        _chain.As("beta");
        Assert.Equal(HttpStatusCode.OK, await SendAsync(alpha, "3 kg of tea"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(alpha, "3 kg of tea"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await SendAsync(alpha, "4 kg of tea"));
        var early = await Assert.ThrowsAsync<Typed.RefusedException>(
            () => new Typed.TypedClient(_chain.As("beta")).SendAsync(new PayInvoice("alpha", Guid.Parse(Id))));
        Assert.True(early.Is(InvoiceProblem.NotDelivered));

        var beta = Start("beta");
        Assert.Equal("3 kg of tea", await beta.GetStringAsync($"/invoices/alpha/{Id}/document"));
        Assert.Equal(HttpStatusCode.Forbidden, (await gamma.GetAsync($"/invoices/alpha/{Id}/document")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await alpha.PostAsync($"/invoices/alpha/{Id}/payment", null)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await beta.PostAsync($"/invoices/alpha/{Id}/payment", null)).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await beta.DeleteAsync($"/invoices/alpha/{Id}")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await alpha.DeleteAsync($"/invoices/alpha/{Id}/document")).StatusCode);
        Assert.Equal("3 kg of tea", await beta.GetStringAsync($"/invoices/alpha/{Id}/document"));
        Assert.Equal(["api.token"], Directory.GetFileSystemEntries(_folder.Path).Select(Path.GetFileName));
    }

    [Fact]
    public async Task The_document_of_a_sold_invoice_follows_it_to_the_buyer()
    {
        var (alpha, beta, gamma) = (Start("alpha"), Start("beta"), Start("gamma"));
        await SendAsync(alpha, "3 kg of tea");

        Assert.Equal(HttpStatusCode.Forbidden, (await beta.PostAsync($"/invoices/alpha/{Id}/sale?buyer=gamma", null)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await alpha.PostAsync($"/invoices/alpha/{Id}/sale?buyer=gamma", null)).StatusCode);

        Assert.Equal("3 kg of tea", await gamma.GetStringAsync($"/invoices/alpha/{Id}/document"));
        Assert.Equal("3 kg of tea", await beta.GetStringAsync($"/invoices/alpha/{Id}/document"));
        Assert.Equal(HttpStatusCode.Gone, (await alpha.GetAsync($"/invoices/alpha/{Id}/document")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, await SendAsync(alpha, "3 kg of tea"));
    }

    [Fact]
    public async Task Declining_an_invoice_erases_its_document_at_both_members()
    {
        var (alpha, beta) = (Start("alpha"), Start("beta"));
        await SendAsync(alpha, "3 kg of tea");
        await Eventually.Holds(async () => await HoldersAsync() == 2);

        Assert.Equal(HttpStatusCode.OK, (await beta.DeleteAsync($"/invoices/alpha/{Id}")).StatusCode);
        await Eventually.Holds(async () => await HoldersAsync() == 0);

        async Task<int> HoldersAsync() => (await alpha.GetFromJsonAsync<System.Text.Json.JsonElement>($"/invoices/alpha/{Id}"))
            .GetProperty("document").GetProperty("holders").GetArrayLength();
    }

    private static async Task<HttpStatusCode> SendAsync(HttpClient sender, string document) =>
        (await sender.PutAsync($"/invoices/{Id}?payer=beta&cents=2500&reference=order-17", new StringContent(document))).StatusCode;

    private HttpClient Start(string member)
    {
        var http = _factory.WithWebHostBuilder(web => web.UseContentRoot(_folder.Path).UseTestChain(_chain.As(member))).CreateClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", File.ReadAllText(_folder.File("api.token")).Trim());
        return http;
    }
}
