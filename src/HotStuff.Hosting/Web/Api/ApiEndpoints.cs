using HotStuff.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace HotStuff.Web;

/// <summary>Health endpoints and the read-only API.</summary>
internal static class ApiEndpoints
{
    private const int UsualBlocks = 50;

    public static void Map(IEndpointRouteBuilder routes, IOperatedNode node, NodeObserver observer, LiveFeed feed)
    {
        routes.MapGet("/healthz", () => Health(node))
            .WithMetadata(Access.Health).WithSummary("Whether the process and its replica are running.")
            .Produces<HealthDescription>().Produces<HealthDescription>(StatusCodes.Status503ServiceUnavailable);
        routes.MapGet("/readyz", async () => Ready(node, await observer.CheckAsync()))
            .WithMetadata(Access.Health).WithSummary("Whether the replica has caught up and can vote.")
            .Produces<HealthDescription>().Produces<HealthDescription>(StatusCodes.Status503ServiceUnavailable);

        var api = routes.MapGroup("/api/v1").WithTags("node")
            .ProducesProblem(StatusCodes.Status401Unauthorized).ProducesProblem(StatusCodes.Status403Forbidden);
        api.MapGet("/cluster", () => TypedResults.Ok(ClusterDescription.Of(node)))
            .WithSummary("The chain and the addresses of its replicas.");
        api.MapGet("/node", async () => await NodeAsync(node, observer))
            .WithSummary("This replica's status.").Produces<NodeDescription>().ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        api.MapGet("/blocks", (int? n) => Blocks(node, n ?? UsualBlocks))
            .AddEndpointFilter(ExplainUnparsedCountAsync)
            .WithSummary($"The replica's newest n blocks, highest first; n is 1 to {IOperatedNode.MaxBlocks}, by default {UsualBlocks}.")
            .Produces<IReadOnlyList<BlockView>>().ProducesProblem(StatusCodes.Status400BadRequest);
        api.MapGet("/evidence", () => TypedResults.Ok((IReadOnlyList<EvidenceView>)[.. node.Evidence.Select(EvidenceView.Of)]))
            .WithSummary("Evidence that replicas signed conflicting messages.");
        api.MapGet("/feed", (Delegate)feed.ServeAsync)
            .WithMetadata(Access.Feed)
            .WithSummary("Server-sent events: the activity of all replicas, and this replica's status and newest blocks.")
            .Produces(StatusCodes.Status200OK, contentType: "text/event-stream").ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    public static bool IsHealth(PathString path) =>
        path.Value?.TrimEnd('/') is { } name
        && (name.Equals("/healthz", StringComparison.OrdinalIgnoreCase) || name.Equals("/readyz", StringComparison.OrdinalIgnoreCase));

    private static IResult Health(IOperatedNode node) => node.ConsensusSystem.WhenTerminated.IsCompleted
        ? Unavailable(new HealthDescription("failed", node.Self.Index, new Finding(ReplicaCondition.NotRunning).Text))
        : TypedResults.Ok(new HealthDescription("ok", node.Self.Index));

    private static IResult Ready(IOperatedNode node, NodeHealth health) => health.IsReady
        ? TypedResults.Ok(new HealthDescription("ready", node.Self.Index))
        : Unavailable(new HealthDescription("notReady", node.Self.Index, health.Reason) { Findings = FindingView.Of(health.Problems) });

    private static JsonHttpResult<HealthDescription> Unavailable(HealthDescription health) =>
        TypedResults.Json(health, WebJson.Default.HealthDescription, statusCode: StatusCodes.Status503ServiceUnavailable);

    private static async Task<IResult> NodeAsync(IOperatedNode node, NodeObserver observer) =>
        await observer.LookAsync() is { Report: not null } health
            ? TypedResults.Ok(new NodeDescription(node, health))
            : Problems.Of(StatusCodes.Status503ServiceUnavailable, "the replica does not answer");

    private static IResult Blocks(IOperatedNode node, int most) => most is >= 1 and <= IOperatedNode.MaxBlocks
        ? TypedResults.Ok((IReadOnlyList<BlockView>)[.. node.Blocks(most).Select(BlockView.Of)])
        : BadCount($"{most}");

    /// <summary>If n is not a number, parameter binding only sets the status.</summary>
    private static async ValueTask<object?> ExplainUnparsedCountAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next) =>
        call.HttpContext.Response.StatusCode == StatusCodes.Status400BadRequest
            ? BadCount($"'{call.HttpContext.Request.Query["n"]}'")
            : await next(call);

    private static ProblemHttpResult BadCount(string n) =>
        Problems.Of(StatusCodes.Status400BadRequest, $"n is {n}; allowed: 1 to {IOperatedNode.MaxBlocks}");
}

/// <summary>Error responses in the format of RFC 9457.</summary>
internal static class Problems
{
    /// <summary>Takes a status of 400 to 599, which supplies the title, and a one-line detail.</summary>
    public static ProblemHttpResult Of(int status, string detail) => TypedResults.Problem(detail, statusCode: status);
}
