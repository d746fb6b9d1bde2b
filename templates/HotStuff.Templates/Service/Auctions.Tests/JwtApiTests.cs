using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using HotStuff.TestKit;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Auctions.Tests;

public sealed class JwtApiTests : IDisposable
{
    private static readonly OpenLot Vase = new("vase", LeastCents: 100, Seconds: 3600);
    private static readonly SymmetricSecurityKey Key = new(RandomNumberGenerator.GetBytes(32));

    private readonly WebApplicationFactory<AuctionHouse> _host = new WebApplicationFactory<AuctionHouse>().WithWebHostBuilder(web => web
        .UseTestChain()
        .ConfigureServices(services => services.Configure<JwtBearerOptions>(JwtBearerDefaults.AuthenticationScheme, bearer =>
        {
            bearer.Authority = null;
            bearer.TokenValidationParameters = new() { IssuerSigningKey = Key, ValidIssuer = "tests", ValidAudience = "tests" };
        })));

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Users_who_choose_the_same_key_get_their_own_lots()
    {
        var lot = await OpenAsync("ann", "order-17");

        Assert.NotEqual(lot, await OpenAsync("bob", "order-17"));
        Assert.Equal(lot, await OpenAsync("ann", "order-17"));
        Assert.Equal("developer/ann", lot!.Seller);
    }

    [Fact]
    public async Task Only_a_token_says_who_the_user_is()
    {
        Assert.Equal(HttpStatusCode.Unauthorized, (await _host.CreateClient().PostAsJsonAsync("/lots", Vase)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await As("ann").PostAsJsonAsync("/lots", Vase with { User = "bob" })).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await As("ann").GetAsync("/changes", HttpCompletionOption.ResponseHeadersRead)).StatusCode);
    }

    private async Task<Lot?> OpenAsync(string user, string key)
    {
        var http = As(user);
        http.DefaultRequestHeaders.Add("Idempotency-Key", key);
        // The API has its own JSON options, in which enums are names.
        var json = _host.Services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        return await (await http.PostAsJsonAsync("/lots", Vase, json)).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Lot>(json);
    }

    private HttpClient As(string user)
    {
        var http = _host.CreateClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Claims = new Dictionary<string, object> { ["sub"] = user, ["iss"] = "tests", ["aud"] = "tests" },
            SigningCredentials = new(Key, SecurityAlgorithms.HmacSha256),
        }));
        return http;
    }
}
