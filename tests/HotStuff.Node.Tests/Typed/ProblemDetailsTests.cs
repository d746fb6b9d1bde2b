using System.Text.Json;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>The web API answers 4xx only if the command certainly did not run.</summary>
public sealed class ProblemDetailsTests
{
    private readonly InMemoryClient _chain = new(new Old.Shop());

    [Theory]
    [InlineData(null, "403 Denied False", ClientFailure.Denied)]
    [InlineData(null, "413 CommandTooLarge False", ClientFailure.NoQuorumReachable, ClientFailure.CommandTooLarge)]
    [InlineData(null, "503 Denied True", ClientFailure.TimedOut, ClientFailure.Denied)]
    [InlineData(null, "503 CommandTooLarge True", ClientFailure.Overloaded, ClientFailure.CommandTooLarge)]
    [InlineData("order-17", "503 Denied True", ClientFailure.Denied)]
    [InlineData("order-17", "503 CommandTooLarge True", ClientFailure.CommandTooLarge)]
    public async Task The_rejection_of_a_retry_does_not_decide_the_outcome_of_earlier_attempts(string? key, string expected, params ClientFailure[] failures)
    {
        var shop = new TypedClient(new ClientTests.Unreliable(_chain, failures));

        Assert.Equal(expected, await ProblemOfAsync(() => shop.SendAsync(new Old.Stock("tea", 1), key)));
    }

    [Fact]
    public async Task A_command_that_no_epoch_allowed_is_too_large_also_with_an_idempotency_key()
    {
        var command = new Old.Stock(new string('a', 300_000), 1);

        Assert.Equal("413 CommandTooLarge False", await ProblemOfAsync(() => new TypedClient(_chain).SendAsync(command, "order-17")));
    }

    [Theory]
    [InlineData(ClientFailure.AnswerTooLarge)]
    [InlineData(ClientFailure.QueryFailed)]
    public async Task A_query_that_would_fail_again_does_not_invite_a_retry(ClientFailure reason) =>
        Assert.StartsWith($"500 {reason}", await ProblemOfAsync(() => throw new HotStuffClientException(reason, "")), StringComparison.Ordinal);

    internal static async Task<string> ProblemOfAsync(Func<Task> route)
    {
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        app.UseRefusals<RefusalKind>(_ => 409).Run(_ => route());
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestServices = services, Response = { Body = body } };

        await app.Build()(http);

        var problem = JsonElement.Parse(body.ToArray());
        return $"{http.Response.StatusCode} {problem.GetProperty("code")} {problem.GetProperty("mayHaveRun")}";
    }
}
