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
    /// Makes routes and controllers read all of the host's types as they read requests: unknown, missing or null members are rejected, and
    /// times need an offset. Enums become names, and text must be valid UTF-8.
    /// </summary>
    public static IServiceCollection AddStrictJson(this IServiceCollection services) => services.AddStrictJson(rejectNullElements: true);

    /// <inheritdoc cref="AddStrictJson(IServiceCollection)"/>
    /// <param name="services">The host's services.</param>
    /// <param name="rejectNullElements">False allows null in all collections of types that are no part of a request.</param>
    public static IServiceCollection AddStrictJson(this IServiceCollection services, bool rejectNullElements)
    {
        services.AddTransient<IStartupFilter, StrictBodies>()
            .Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true)
            .ConfigureHttpJsonOptions(options => TypedJson.Align(options.SerializerOptions))
            .Configure<Microsoft.AspNetCore.Mvc.JsonOptions>(options => TypedJson.Align(options.JsonSerializerOptions))
            .ConfigureAll<OpenApiOptions>(api => api.AddSchemaTransformer(new ValueSchemas()).AddSchemaTransformer(new RecordSchemas()));
        if (!rejectNullElements)
            return services;
        services.AddOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>()
            .Configure<NullElements>((options, nulls) => nulls.RejectIn(options.SerializerOptions));
        services.AddOptions<Microsoft.AspNetCore.Mvc.JsonOptions>()
            .Configure<NullElements>((options, nulls) => nulls.RejectIn(options.JsonSerializerOptions));
        return services.AddHttpContextAccessor().AddSingleton<NullElements>();
    }

    /// <summary>
    /// Chooses the function that names an authenticated caller, in each <see cref="IUserRequest"/> and <see cref="RequestId"/>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="nameOf">
    /// Returns the name that all members see, or null to refuse the caller. The default is the claim <c>sub</c> or
    /// <see cref="ClaimTypes.NameIdentifier"/>, or for a machine without those, <c>client_id=</c> and that claim.
    /// </param>
    public static IServiceCollection AddEndUsers(this IServiceCollection services, Func<ClaimsPrincipal, string?>? nameOf = null) =>
        services.AddSingleton(new UserNaming(nameOf));

    /// <summary>Returns a client that sends each <see cref="IUserRequest"/> for this user, as a Blazor component must.</summary>
    /// <exception cref="BadHttpRequestException">The host has no name for the user.</exception>
    /// <exception cref="InvalidOperationException">The client is not a host's.</exception>
    public static TypedClient ForUser(this TypedClient client, ClaimsPrincipal user)
    {
        ArgumentNullException.ThrowIfNull(client);
        var users = client.Users ?? throw new InvalidOperationException("only a host's client can name a principal");
        return new TypedClient(client, users, new Sender(users.NameOf(user), IsCaller: true));
    }

    /// <summary>
    /// Requires the bearer token in the file <c>api.token</c> for all later middleware and endpoints, except those that allow anonymous
    /// callers. Its holder acts as the member. The host creates the file when it first starts.
    /// </summary>
    public static IApplicationBuilder UseApiToken(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        // The factory runs when the web server starts, so offline commands create no file.
        return DocumentHost.IsAsked ? app : app.Use(next =>
        {
            var services = app.ApplicationServices;
            var file = services.GetRequiredService<IOptions<HotStuffClientOptions>>().Value.ApiTokenFile ?? ApiToken.DefaultFile;
            try
            {
                var token = ApiToken.LoadOrCreate(Path.Combine(services.GetRequiredService<IHostEnvironment>().ContentRootPath, file));
                return http => token.CheckAsync(http, next);
            }
            catch (HotStuffException problem)
            {
                services.GetService<StartFailure>()?.Tell(problem);
                throw;
            }
        });
    }

    /// <summary>Returns the client's exceptions as problem details (RFC 9457), with <c>code</c> and <c>mayHaveRun</c>.</summary>
    /// <remarks>A failure after which the command may have run is never a 4xx.</remarks>
    /// <typeparam name="TCode">The enum that the state machine passes to <c>Refuse</c>. Codes with other names get 409.</typeparam>
    /// <param name="app">The application.</param>
    /// <param name="status">The HTTP status of each code.</param>
    public static IApplicationBuilder UseRefusals<TCode>(this IApplicationBuilder app, Func<TCode, int> status)
        where TCode : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(status);
        // Otherwise a route answers a body that it cannot read with an empty 400.
        app.ApplicationServices.GetRequiredService<IOptions<RouteHandlerOptions>>().Value.ThrowOnBadRequest = true;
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
    /// <remarks>
    /// Outside Development, the endpoint needs a policy or a role in <c>RequireAuthorization</c>, or <c>AllowAnonymous</c>, or
    /// <see cref="UseApiToken"/>. A stream ends when its credentials expire.
    /// </remarks>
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
    /// <inheritdoc cref="MapChanges" path="/remarks"/>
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
