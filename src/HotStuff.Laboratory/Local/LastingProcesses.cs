namespace HotStuff.Laboratory;

/// <summary>The processes of a cluster's directory, which <c>up</c> starts and <c>down</c> stops. Disposal leaves them running.</summary>
internal sealed class LastingProcesses(ClusterDirectory directory, IReadOnlyList<LastingProcess> all) : IDisposable
{
    public LastingProcess this[int index] => all[index];

    /// <summary>Runs a start, under a lock if any process is stopped. If it fails, the processes that it has started are stopped.</summary>
    public async Task StartAsync(Func<Task> start)
    {
        await using var starting = all.Any(process => process.Id is null) ? Lock() : null;
        try
        {
            await start();
        }
        catch
        {
            await Task.WhenAll(all.Where(process => process.IsNew).Select(process => process.StopAsync()));
            throw;
        }
    }

    /// <summary>Stops all processes; returns how many were running.</summary>
    public async Task<int> StopAsync() => (await Task.WhenAll(all.Select(process => process.StopAsync()))).Count(ran => ran);

    public void Dispose()
    {
        foreach (var process in all)
            process.Dispose();
    }

    // A second start would overwrite the process ids of the first, whose processes could then not be stopped.
    private FileStream Lock()
    {
        try
        {
            return PrivateFiles.Open(Path.Combine(directory.Root, "up.lock"), FileMode.OpenOrCreate, FileShare.None);
        }
        catch (IOException problem)
        {
            throw new ProblemException($"another up may be starting this chain: {problem.Message}", problem);
        }
    }
}
