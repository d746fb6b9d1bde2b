using HotStuff.Cluster;
using HotStuff.Offline;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>
/// Under commands such as <c>hotstuff rehearse</c> and <c>audit</c>, runs the state machine on files, and exits the process before the host
/// creates another service.
/// </summary>
internal static class OfflineHost
{
    public static void AddIfAsked(IServiceCollection services)
    {
        if (Environment.GetEnvironmentVariable(RehearsalPlan.Variable) is { Length: > 0 } rehearsal)
            Add(machine => RehearsalPlan.Load(rehearsal).Run(machine));
        else if (Environment.GetEnvironmentVariable(OfflinePlan.Variable) is { Length: > 0 } plan)
            Add(machine => OfflinePlan.RunFile(plan, machine));

        void Add(Action<IStateMachine> work) =>
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => Run(provider, work)));
    }

    private static ReplicaService Run(IServiceProvider provider, Action<IStateMachine> work)
    {
        var replica = provider.GetService<ReplicaService>();
        try
        {
            work(replica?.StateMachine() ?? throw new SettingsException("this program has a client, and no replica"));
            Environment.Exit(0);
        }
        catch (Exception problem) when (problem is HotStuffException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(problem.Message);
            Environment.Exit(1);
        }

        return replica!;
    }
}
