using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Storage;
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
            Add((machine, progress) => RehearsalPlan.Load(rehearsal).Run(machine, progress));
        else if (Environment.GetEnvironmentVariable(OfflinePlan.Variable) is { Length: > 0 } plan)
            Add((machine, progress) => OfflinePlan.RunFile(plan, machine, progress));

        void Add(Action<IStateMachine, WorkProgress> work) =>
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => Run(provider, work)));
    }

    private static ReplicaService Run(IServiceProvider provider, Action<IStateMachine, WorkProgress> work)
    {
        var replica = provider.GetService<ReplicaService>();
        using var orphaned = new CancellationTokenSource();
        ParentPipe.Watch(orphaned);
        using var marks = Environment.GetEnvironmentVariable(ProgramChannel.RunningVariable) is { } file
            ? MappedFile.TryOpen(file, RunningRequest.Bytes)
            : null;
        var progress = new WorkProgress(
            line => ProgramChannel.WriteLine(ProgramChannel.Progress + line), TimeProvider.System, orphaned.Token)
        {
            Running = marks is null ? null : new RunningRequest(marks.Memory),
        };
        try
        {
            work(replica?.StateMachine() ?? throw new SettingsException("this program has a client, and no replica"), progress);
            Environment.Exit(0);
        }
        catch (Exception problem) when (problem is HotStuffException || FileErrors.Is(problem) || orphaned.IsCancellationRequested)
        {
            ProgramChannel.WriteLine(ProgramChannel.Failure + FileErrors.Describe(problem));
            Environment.Exit(1);
        }

        return replica!;
    }
}
