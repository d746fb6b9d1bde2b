using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>A user's program, run once for each founder of a chain on this machine. The processes outlive this one.</summary>
internal sealed class LocalConsortium : IDisposable
{
    private const string ProgramFile = "program.path";

    private readonly LastingProcesses _supervisors;

    public LocalConsortium(ClusterDirectory directory)
    {
        // A consortium can be stopped although its program is gone.
        var program = new Lazy<ServiceProgram>(() => new(File.ReadAllText(Path.Combine(directory.Root, ProgramFile))));
        Genesis = directory.LoadGenesis();
        Owners = [.. Genesis.Founders.Select(founder => new OwnerProcess(new(Path.Combine(directory.Root, founder.Name)), program))];
        _supervisors = new(directory, [.. Owners.Select(owner => owner.Supervisor)]);
    }

    public Genesis Genesis { get; }

    /// <summary>In the order of their replicas.</summary>
    public IReadOnlyList<OwnerProcess> Owners { get; }

    public static bool IsIn(ClusterDirectory directory) => directory.HasCluster && directory.Find(ProgramFile) is not null;

    /// <summary>Sets the program for all later starts.</summary>
    public static void SaveProgram(ClusterDirectory directory, ServiceProgram program) =>
        File.WriteAllText(Path.Combine(directory.Root, ProgramFile), program.FullPath);

    /// <summary>
    /// Starts the stopped programs, and waits until they serve clients. If more than f fail, it stops those that it has started.
    /// </summary>
    public Task StartAsync(TimeSpan bound, CancellationToken cancellationToken) => _supervisors.StartAsync(async () =>
    {
        var (polling, committee) = (new Polling(bound, cancellationToken), Genesis.Committee);
        await WaitForHostsAsync(polling);
        await ClusterStart.WaitAsync(
            Genesis, [.. committee.Validators], id => Owners[id.Index].Check(), bound, cancellationToken, committee.MaxFaulty);
        // A program that was still stopping has been started again meanwhile.
        await WaitForHostsAsync(polling);
    });

    /// <inheritdoc cref="LastingProcesses.StopAsync"/>
    public Task<int> StopAsync() => _supervisors.StopAsync();

    public void Dispose() => _supervisors.Dispose();

    private async Task WaitForHostsAsync(Polling polling)
    {
        while (true)
        {
            var failures = Owners.Select(owner => owner.Check()).OfType<string>().ToList();
            if (failures.Count > Genesis.Committee.MaxFaulty)
                throw new ProblemException(failures[0]);
            if (Owners.FirstOrDefault(owner => owner is { Failure: null, Summary: null }) is not { Folder: var late })
                return;
            await polling.PauseAsync($"the program of {late.Name} has not started", $" (log: {late.LogFile})");
        }
    }
}
