using HotStuff.Cluster;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>Under <c>hotstuff rehearse</c>, runs the state machine and exits the process before the host creates another service.</summary>
internal static class HostRehearsal
{
    public static void AddIfAsked(IServiceCollection services)
    {
        if (Environment.GetEnvironmentVariable(RehearsalPlan.Variable) is { Length: > 0 } plan)
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => Run(provider, plan)));
    }

    private static ReplicaService Run(IServiceProvider provider, string plan)
    {
        var replica = provider.GetService<ReplicaService>();
        try
        {
            var machine = replica?.StateMachine() ?? throw new SettingsException("this program has a client, and no replica");
            RehearsalPlan.Load(plan).Run(machine);
            Environment.Exit(0);
        }
        catch (HotStuffException problem)
        {
            Console.Error.WriteLine(problem.Message);
            Environment.Exit(1);
        }

        return replica!;
    }
}
