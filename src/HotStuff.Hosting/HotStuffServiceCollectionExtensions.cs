using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.Typed;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>Adds a replica or client to a .NET host.</summary>
public static class HotStuffServiceCollectionExtensions
{
    /// <summary>Runs a replica for the host's lifetime. It serves clients once the host has started.</summary>
    /// <remarks>
    /// An invalid setting fails startup with a <see cref="HotStuffException"/>, and exit code 2 if uncaught. A later replica failure stops
    /// the host with exit code 1.
    /// </remarks>
    /// <typeparam name="TStateMachine">The state machine, created by dependency injection. Only the replica may use it.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Optionally overrides the host's configuration.</param>
    /// <exception cref="InvalidOperationException">The host has a replica already.</exception>
    public static IServiceCollection AddHotStuffReplica<TStateMachine>(
        this IServiceCollection services, Action<HotStuffReplicaOptions>? configure = null)
        where TStateMachine : class, IStateMachine => services.AddReplica(typeof(TStateMachine), configure);

    /// <summary>Adds a singleton <see cref="IHotStuffClient"/>, which the host disposes.</summary>
    /// <remarks>The first call or health check connects. It fails if fewer than f+1 replicas answer, and the next call retries.</remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Optionally overrides the host's configuration.</param>
    public static IServiceCollection AddHotStuffClient(this IServiceCollection services, Action<HotStuffClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AddConfiguration(services);
        services.AddOptions<HotStuffClientOptions>()
            .Configure<IConfiguration>((options, configuration) => ClientSection.Read(configuration, options))
            .Configure(configure ?? (_ => { }))
            .Configure(options => options.IntendedChains.Add(options.GenesisFile));
        services.TryAddSingleton<ClientConfiguration>();
        services.TryAddSingleton<RecencyHeaders>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IStartupFilter, RecencyHeaders>(provider => provider.GetRequiredService<RecencyHeaders>()));
        services.TryAddSingleton(CreateClient);
        AddClientHealth(services);
        return services.AddHostedService<ClientCheck>();
    }

    /// <summary>Runs a replica as <see cref="AddHotStuffReplica"/> does, adds a <see cref="TypedClient"/>, and runs due timers.</summary>
    /// <exception cref="InvalidOperationException">The host has a replica already.</exception>
    public static IServiceCollection AddTypedReplica<TStateMachine>(
        this IServiceCollection services, Action<HotStuffReplicaOptions>? configure = null)
        where TStateMachine : TypedStateMachine => services.AddReplica(typeof(TStateMachine), configure).AddTicker();

    /// <summary>Adds a <see cref="TypedClient"/>, on the client of <see cref="AddHotStuffClient"/>. Any service may inject it.</summary>
    /// <remarks>
    /// The client of a route, a controller, a hub or a scoped service puts the caller's name into each <see cref="IUserRequest"/>. The
    /// JSON, form or query string of a request is rejected if it has unknown, missing or null properties.
    /// </remarks>
    public static IServiceCollection AddTypedClient(this IServiceCollection services, Action<HotStuffClientOptions>? configure = null)
    {
        AddWebDefaults(services);
        services.AddHotStuffClient(configure).TryAddTransient(scope => scope.GetRequiredService<HostClients>().Of(scope));
        return services;
    }

    /// <summary>
    /// Adds a <see cref="TypedClient"/> to a host without a replica that calls <c>MapChanges</c> or <c>MapCopy</c>. Those need the state
    /// machine's types to write the fields that have their default value.
    /// </summary>
    public static IServiceCollection AddTypedClient<TStateMachine>(
        this IServiceCollection services, Action<HotStuffClientOptions>? configure = null)
        where TStateMachine : TypedStateMachine
    {
        services.AddTypedClient(configure).TryAddTransient<TStateMachine>();
        return AddTypesOf(typeof(TStateMachine), services);
    }

    /// <summary>Keeps a subscriber's copy up to date. The host needs <c>AddTypedReplica</c> or <c>AddTypedClient</c>.</summary>
    /// <remarks>A subscriber that fails is logged and retried, and degrades the host's health. It never stops the host.</remarks>
    /// <typeparam name="TSubscriber">It is a scoped service, unless the host registers it otherwise.</typeparam>
    public static IServiceCollection AddSubscriber<TSubscriber>(this IServiceCollection services)
        where TSubscriber : class, ISubscriber
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(SubscriberCalls<TSubscriber>)))
            return services;
        services.AddSingleton<SubscriberCalls<TSubscriber>>().TryAddScoped<TSubscriber>();
        SubscriberWorker<TSubscriber>.Add<RowWorker<TSubscriber>>(services, "hotstuff-subscriber");
        TSubscriber.AddWorkers<TSubscriber>(services);
        return services;
    }

    internal static IServiceCollection AddReplica(
        this IServiceCollection services, Type stateMachine, Action<HotStuffReplicaOptions>? configure)
    {
        if (services.Any(service => service.ServiceType == typeof(ReplicaService)))
            throw new InvalidOperationException("this host already has a replica; each replica in a process needs its own host");

        AddConfiguration(services);
        SupervisedHost.AddIfAsked(services);
        services.Configure(configure ?? (_ => { }));
        services.TryAddTransient(stateMachine);
        if (stateMachine.IsAssignableTo(typeof(TypedStateMachine)))
            AddTypesOf(stateMachine, services);
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<ReplicaService>(provider, () => (IStateMachine)provider.GetRequiredService(stateMachine)));
        return services.AddHostedService(provider => provider.GetRequiredService<ReplicaService>());
    }

    internal static IServiceCollection AddTicker(this IServiceCollection services) =>
        services.AddTypedClient(options => options.IntendedChains.Add(null)).AddHostedService<Ticker>();

    private static IHotStuffClient CreateClient(IServiceProvider provider)
    {
        // A client with a genesis file of its own may use another chain than the host's replica.
        var hasOwnFile = provider.GetRequiredService<IOptions<HotStuffClientOptions>>().Value.GenesisFile is not null;
        var replica = hasOwnFile ? null : provider.GetService<ReplicaService>();
        var options = provider.GetRequiredService<ClientConfiguration>().Read();
        var client = new ReconnectingClient(options)
        {
            RecentGenesis = () => (replica?.Replica?.Node as IEpochNode)?.RecentGenesis,
            WhyUnreachable = () => replica is { Replica: null } ? OwnReads.NotStarted : null,
            Own = replica is null ? null : new OwnReads(options, replica.Started),
        };
        if (client.Own is null || !options.LacksGrant)
            return client;
        var headers = provider.GetRequiredService<RecencyHeaders>();
        headers.IsEnabled = true;
        return new ObserverClient(client.Own, client, headers.Note);
    }

    private static IServiceCollection AddTypesOf(Type stateMachine, IServiceCollection services)
    {
        RequestTypes.AddThoseOf(stateMachine);
        return services.AddSingleton(provider => new FeedJson((TypedStateMachine)provider.GetRequiredService(stateMachine)));
    }

    private static void AddWebDefaults(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(EndUsers)))
            return;
        services.AddHttpContextAccessor()
            .AddSingleton<EndUsers>()
            .AddSingleton<HostClients>()
            .AddScoped<HostCall>()
            .AddTransient<IStartupFilter, HttpCalls>()
            .AddSingleton<HubCalls>()
            .Configure<HubOptions>(hubs => hubs.AddFilter<HubCalls>())
            .PostConfigure<Microsoft.AspNetCore.Http.Json.JsonOptions>(routes => StrictRequests.AddTo(routes.SerializerOptions))
            .PostConfigure<Microsoft.AspNetCore.Mvc.JsonOptions>(controllers => StrictRequests.AddTo(controllers.JsonSerializerOptions))
            .Configure<JsonHubProtocolOptions>(hubs => hubs.PayloadSerializerOptions.Converters.Add(new HubCalls.KeyConverter()))
            .PostConfigure<JsonHubProtocolOptions>(hubs => StrictRequests.AddTo(hubs.PayloadSerializerOptions))
            .AddSingleton<MatcherPolicy, StrictRouteFields>()
            .PostConfigure<Microsoft.AspNetCore.Mvc.MvcOptions>(controllers => StrictModelFields.AddTo(controllers.ModelBinderProviders))
            .AddTransient<IApiDescriptionProvider, TypedApiDescriptions>();
    }

    private static void AddClientHealth(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(HostedGrant)))
            return;
        services.AddSingleton<HostedGrant>().AddHostedService(provider => provider.GetRequiredService<HostedGrant>());
        services.AddSingleton<ClientHealth>();
        AddCheck("hotstuff-grant", ClientHealthCheck.OfGrant);
        AddCheck("hotstuff-connections", ClientHealthCheck.OfConnections);

        // Mapping an endpoint reads these options. That must not create the client, because an offline run has no genesis file.
        void AddCheck(string name, Func<ClientHealth, ClientHealthCheck> create) =>
            services.AddOptions<HealthCheckServiceOptions>().Configure(health => health.Registrations.Add(new HealthCheckRegistration(
                name, provider => create(provider.GetRequiredService<ClientHealth>()), HealthStatus.Unhealthy, ["ready"])));
    }

    private static void AddConfiguration(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(ReplicaConfiguration)))
            return;
        PublishedFiles.AddIfAsked(services);
        OfflineHost.AddIfAsked(services);
        DocumentHost.AddIfAsked(services);
        services.AddOptions();
        services.AddSingleton<ReplicaConfiguration>();
        services.AddSingleton<StartFailure>();
        services.AddSingleton<LogLevelOverride>();
        services.AddSingleton<IPostConfigureOptions<LoggerFilterOptions>>(provider => provider.GetRequiredService<LogLevelOverride>());
        services.AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(provider => provider.GetRequiredService<LogLevelOverride>());
    }
}
