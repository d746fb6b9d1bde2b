namespace HotStuff;

/// <summary>A token that is canceled after a timeout on the given clock, or when another token is canceled.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _link;

    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        _source = new CancellationTokenSource(timeout, time);
        _link = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), _source);
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Replaces the time that is left, unless the token is canceled.</summary>
    public void Restart(TimeSpan timeout) => _source.CancelAfter(timeout);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
