using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>One process of clients (<c>hotstuff load</c>), as its parent sees it.</summary>
internal sealed class LoadProcess : IAsyncDisposable
{
    // Bounds only the startup; afterwards the process ends with the load.
    private static readonly TimeSpan ReadyBound = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly int _number;
    private readonly Task<string> _errors;
    private long _committed;

    private LoadProcess(Process process, int number)
    {
        _process = process;
        _number = number;
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>The last reported count of acknowledged commands.</summary>
    public long Committed => Interlocked.Read(ref _committed);

    public static LoadProcess Start(string genesisFile, LoadSpec part, int number) => new(
        Process.Start(Executable.StartInfo(["load", "--genesis", genesisFile, "--spec", LoadLine.Write(part)]))
            ?? throw new ProblemException($"client process {number} could not be started"),
        number);

    /// <summary>Waits until its clients are connected.</summary>
    public async Task ReadyAsync(CancellationToken cancellationToken)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(ReadyBound);
        try
        {
            if (await ReadAsync(bound.Token) is not { Ready: true })
                throw new ProblemException($"client process {_number} said something else than that it is ready");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ProblemException($"client process {_number} is not ready after {ReadyBound.TotalSeconds:0} s");
        }
    }

    public async Task<LoadResult> RunAsync(LoadWindow window, CancellationToken cancellationToken)
    {
        try
        {
            await _process.StandardInput.WriteLineAsync(LoadLine.Write(window).AsMemory(), cancellationToken);
            await _process.StandardInput.FlushAsync(cancellationToken);
        }
        catch (IOException)
        {
            // The process has exited; the read below reports why.
        }

        while (true)
        {
            var line = await ReadAsync(cancellationToken);
            if (line.Result is { } result)
                return result;
            Interlocked.Exchange(ref _committed, line.Committed ?? Committed);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // End of input stops the process.
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // Already exited.
        }

        await ProcessSignals.WaitOrKillAsync(_process, StopBound);
        _process.Dispose();
    }

    private async Task<LoadLine> ReadAsync(CancellationToken cancellationToken)
    {
        if (await _process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
            return LoadLine.TryRead<LoadLine>(line) ?? throw new ProblemException($"client process {_number} said '{line}'");
        var reason = (await _errors.WaitAsync(cancellationToken))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();
        throw new ProblemException($"client process {_number} stopped: {reason ?? "it said nothing"}");
    }
}
