using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>A user's program, run once for each founder of a chain on this machine. The processes outlive this one.</summary>
internal sealed class LocalConsortium : IDisposable
{
    private const string ProgramFile = "program.path";

    private readonly ClusterDirectory _directory;

    public LocalConsortium(ClusterDirectory directory)
    {
        (_directory, Genesis) = (directory, directory.LoadGenesis());
        Owners = [.. Genesis.Founders.Select(founder => new OwnerProcess(new OwnerFolder(Path.Combine(directory.Root, founder.Name))))];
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
    public async Task StartAsync(TimeSpan bound, CancellationToken cancellationToken)
    {
        await using var starting = LockStart();
        var program = new ServiceProgram(await File.ReadAllTextAsync(Path.Combine(_directory.Root, ProgramFile), cancellationToken));
        var (polling, committee) = (new Polling(bound, cancellationToken), Genesis.Committee);
        try
        {
            await WaitForHostsAsync();
            await Readiness.WaitAsync(
                Genesis, [.. committee.Members], id => Owners[id.Index].Check(program), bound, cancellationToken, committee.MaxFaulty);
            // A program that was still stopping has been started again meanwhile.
            await WaitForHostsAsync();
        }
        catch
        {
            await Task.WhenAll(Owners.Where(owner => owner.IsNew).Select(owner => owner.StopAsync()));
            throw;
        }

        async Task WaitForHostsAsync()
        {
            while (true)
            {
                var failures = Owners.Select(owner => owner.Check(program)).OfType<string>().ToList();
                if (failures.Count > committee.MaxFaulty)
                    throw new ProblemException(failures[0]);
                if (Owners.FirstOrDefault(owner => owner is { Failure: null, Summary: null }) is not { Folder: var late })
                    return;
                await polling.PauseAsync($"the program of {late.Name} has not started", $" (log: {late.LogFile})");
            }
        }
    }

    /// <summary>Stops all programs; returns how many were running.</summary>
    public async Task<int> StopAsync() => (await Task.WhenAll(Owners.Select(owner => owner.StopAsync()))).Count(ran => ran);

    public void Dispose()
    {
        foreach (var owner in Owners)
            owner.Dispose();
    }

    // A second start would overwrite the process ids of the first, whose programs could then not be stopped.
    private FileStream LockStart()
    {
        try
        {
            return PrivateFiles.Open(Path.Combine(_directory.Root, "up.lock"), FileMode.OpenOrCreate, FileShare.None);
        }
        catch (IOException problem)
        {
            throw new ProblemException($"another up may be starting this chain: {problem.Message}", problem);
        }
    }
}
