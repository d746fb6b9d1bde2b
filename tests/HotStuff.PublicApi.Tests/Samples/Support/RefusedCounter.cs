namespace HotStuff.Samples.Tests.Support;

/// <summary>A counter that was started with a wrong setting. It has made its keys, and can be started again.</summary>
public sealed class RefusedCounter : IAsyncLifetime
{
    private readonly SampleFolder _folder = new("Counter");
    private ProcessResult? _result;

    /// <summary>The result of the failed start.</summary>
    public ProcessResult Result => _result!;

    /// <inheritdoc/>
    public async Task InitializeAsync() => _result = await _folder.MakeKeysAsync("--environment=Development");

    /// <summary>Starts the counter without the wrong setting.</summary>
    public SampleProcess StartAgain() => _folder.Start("--environment=Development");

    /// <inheritdoc/>
    public Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }
}
