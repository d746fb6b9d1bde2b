using System.Net;
using HotStuff.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace PrivateValues;

public static class ValueHosting
{
    /// <summary>Adds a <see cref="ValueClient"/> and its background work. Call it in only one host of each member.</summary>
    public static IServiceCollection AddPrivateValues(this IServiceCollection services)
    {
        services.AddOptions<ValueOptions>().BindConfiguration("PrivateValues", binder => binder.ErrorOnUnknownConfiguration = true)
            .Validate(options => IPEndPoint.TryParse(options.Listen, out _), "PrivateValues:Listen must have the form 0.0.0.0:7443")
            .Validate(
                options => options.Hosts.Values.All(host => Uri.CheckHostName(host) != UriHostNameType.Unknown),
                "PrivateValues:Hosts must have host names or IP addresses, without ports");
        services.TryAddSingleton(TimeProvider.System);
        return services
            .AddSingleton(provider => provider.GetRequiredService<IOptions<ValueOptions>>().Value)
            .AddSingleton(provider => new ValueStore(provider.GetRequiredService<ValueOptions>().Directory))
            .AddSingleton<PeerTls>()
            .AddSingleton<ValueServer>()
            .AddSingleton<Reconciler>()
            .AddSingleton<ValueClient>()
            .AddHostedService<ValueWorker>();
    }

    /// <summary>Returns the refusals of the chain and of the store as problem details.</summary>
    public static IApplicationBuilder UseValueProblems(this IApplicationBuilder app) =>
        app.UseRefusals<ValueProblem>(StatusOf).Use(async (http, next) =>
        {
            try
            {
                await next(http);
            }
            catch (ValueException failure)
            {
                var code = new Dictionary<string, object?> { ["code"] = $"{failure.Problem}" };
                await Results.Problem(failure.Message, statusCode: StatusOf(failure.Problem), extensions: code).ExecuteAsync(http);
            }
        });

    private static int StatusOf(ValueProblem problem) => problem switch
    {
        ValueProblem.Invalid => 400,
        ValueProblem.NotEntitled => 403,
        ValueProblem.NotFound => 404,
        ValueProblem.Erased => 410,
        ValueProblem.NoCopy => 503,
        _ => 409,
    };
}
