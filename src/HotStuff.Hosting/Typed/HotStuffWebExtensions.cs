using System.Security.Claims;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>A <see cref="TypedClient"/> behind a web API.</summary>
public static class HotStuffWebExtensions
{
    /// <summary>
    /// Makes all endpoints and controllers of the host read JSON as the replicas do: unknown, missing or null members are rejected, enums
    /// are names, times need an offset, and text must be valid UTF-8. Otherwise an old binary would silently drop a new member, and a
    /// missing number, such as a price, would be read as 0.
    /// </summary>
    public static IServiceCollection AddStrictJson(this IServiceCollection services) => services
        .AddTransient<IStartupFilter, StrictBodies>()
        .Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true)
        .ConfigureHttpJsonOptions(options => TypedJson.Align(options.SerializerOptions))
        .Configure<Microsoft.AspNetCore.Mvc.JsonOptions>(options => TypedJson.Align(options.JsonSerializerOptions))
        .ConfigureAll<OpenApiOptions>(api => api.AddSchemaTransformer(new ValueSchemas()).AddSchemaTransformer(new RecordSchemas()));

    /// <inheritdoc cref="AddStrictJson(IServiceCollection)"/>
    /// <param name="services">The host's services.</param>
    /// <param name="rejectNullElements">
    /// Also rejects null in a list or dictionary whose elements are not nullable, which would otherwise reach the route and the rules.
    /// </param>
    public static IServiceCollection AddStrictJson(this IServiceCollection services, bool rejectNullElements)
    {
        services.AddStrictJson();
        if (!rejectNullElements)
            return services;
        services.AddOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>()
            .Configure<NullElements>((options, nulls) => nulls.RejectIn(options.SerializerOptions));
        services.AddOptions<Microsoft.AspNetCore.Mvc.JsonOptions>()
            .Configure<NullElements>((options, nulls) => nulls.RejectIn(options.JsonSerializerOptions));
        return services.AddHttpContextAccessor().AddSingleton<NullElements>();
    }

    /// <summary>
    /// Gives each authenticated user its own <see cref="RequestId"/>s, and makes the host's <see cref="TypedClient"/> put the user's name
    /// into each <see cref="IUserRequest"/>. It works with any authentication scheme.
    /// </summary>
    /// <remarks>A user's request that is first sent without this call, and retried with it, runs twice.</remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="nameOf">
    /// The name that all members see, or null for none. By default it is the user's id: the claim <c>sub</c> or
    /// <see cref="ClaimTypes.NameIdentifier"/>, or else the identity's name. Request ids always use that id and its issuer.
    /// </param>
    public static IServiceCollection AddEndUsers(this IServiceCollection services, Func<ClaimsPrincipal, string?>? nameOf = null) =>
        services.AddHttpContextAccessor()
            .AddSingleton(provider => new EndUsers(provider.GetRequiredService<IHttpContextAccessor>(), nameOf));

    /// <summary>Returns the client's exceptions as problem details (RFC 9457), with <c>code</c> and <c>mayHaveRun</c>.</summary>
    /// <remarks>A failure after which the command may have run is never a 4xx.</remarks>
    /// <typeparam name="TCode">The enum that the state machine passes to <c>Refuse</c>. Codes with other names get 409.</typeparam>
    /// <param name="app">The application.</param>
    /// <param name="status">The HTTP status of each code.</param>
    public static IApplicationBuilder UseRefusals<TCode>(this IApplicationBuilder app, Func<TCode, int> status)
        where TCode : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(status);
        return app.Use(async (context, next) =>
        {
            try
            {
                await next(context);
            }
            catch (HotStuffException exception) when (!context.Response.HasStarted && Problems.Of(exception, status) is { } problem)
            {
                await problem.ExecuteAsync(context);
            }
            catch (BadHttpRequestException bad) when (!context.Response.HasStarted)
            {
                await Problems.Of(bad).ExecuteAsync(context);
            }
            catch (Exception exception) when (!context.Response.HasStarted && UnreadableBody.ProblemOf(exception) is { } problem)
            {
                context.RequestServices.GetService<ILoggerFactory>()?.CreateLogger(HostedReplica.LogCategory)
                    .BodyUnreadable(LoggedException.Of(exception));
                await problem.ExecuteAsync(context);
            }
        });
    }

    /// <summary>
    /// Serves the change feed as server-sent events: <c>id</c> is the position, <c>event</c> the command's name, and <c>data</c> the change
    /// as JSON. The stream starts after the position in the header <c>Last-Event-ID</c> or the parameter <c>after</c>, or else with the
    /// next change. The parameter <c>afterNumber</c> starts it as <see cref="TypedClient.PositionOfAsync"/> does.
    /// </summary>
    /// <remarks>The feed exposes all commands and rows. Restrict the endpoint, for example with <c>RequireAuthorization</c>.</remarks>
    /// <exception cref="InvalidOperationException">The host has neither a typed replica nor <c>AddTypedClient&lt;T&gt;</c>.</exception>
    public static IEndpointConventionBuilder MapChanges(this IEndpointRouteBuilder routes, string pattern)
    {
        ArgumentNullException.ThrowIfNull(routes);
        RequireTypes(routes, nameof(MapChanges));
        var options = routes.ServiceProvider.GetRequiredService<IOptions<HotStuffClientOptions>>();
        // The host reports a wrong setting when it starts, so none is read before.
        var limits = LimitsOf(
            routes, () => new(options.Value.MaxStreams ?? StreamLimits.DefaultMaxStreams, $"{ClientSection.Name}:MaxStreams"));
        return routes.MapGet(pattern, (HttpContext http, string? after, long? afterNumber, bool? positionEvents) =>
                ChangeStream.ServeAsync(http, after, afterNumber, positionEvents ?? false, limits.Value))
            .Produces<string>(StatusCodes.Status200OK, "text/event-stream")
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status403Forbidden)
            .ProducesProblem(StatusCodes.Status410Gone);
    }

    /// <summary>
    /// Serves <see cref="TypedClient.CopyAsync"/> as server-sent events, to at most 16 subscribers: <c>data</c> is a
    /// <see cref="CopyUpdate"/> as JSON. The stream continues after the position in the header <c>Last-Event-ID</c> or the parameter
    /// <c>after</c>, or else starts a new copy.
    /// </summary>
    /// <remarks>It exposes all rows. Restrict the endpoint, for example with <c>RequireAuthorization</c>.</remarks>
    /// <exception cref="InvalidOperationException">The host has neither a typed replica nor <c>AddTypedClient&lt;T&gt;</c>.</exception>
    public static IEndpointConventionBuilder MapCopy(this IEndpointRouteBuilder routes, string pattern)
    {
        ArgumentNullException.ThrowIfNull(routes);
        RequireTypes(routes, nameof(MapCopy));
        var limits = LimitsOf(routes, () => new(CopyStream.MaxStreams));
        return routes.MapGet(pattern, (HttpContext http, string? after) => CopyStream.ServeAsync(http, after, limits.Value))
            .Produces<string>(StatusCodes.Status200OK, "text/event-stream")
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status403Forbidden);
    }

    private static void RequireTypes(IEndpointRouteBuilder routes, string method)
    {
        if (!routes.ServiceProvider.GetRequiredService<IServiceProviderIsService>().IsService(typeof(FeedJson)))
        {
            throw new InvalidOperationException(
                $"{method} needs the state machine's types, to write the fields that have their default value: call "
                + "builder.Services.AddTypedClient<TStateMachine>() with your state machine's class, instead of AddTypedClient()");
        }
    }

    private static Lazy<StreamLimits> LimitsOf(IEndpointRouteBuilder routes, Func<StreamLimits> create) => new(() =>
    {
        var created = create();
        routes.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(created.Dispose);
        return created;
    });
}
