using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>
/// Knows whether the token with the signer's current keys works. It checks regularly, so an idle replica notices a loss too, and callers
/// cannot make it retry any faster. Thread-safe.
/// </summary>
internal sealed class HsmMonitor : IDisposable
{
    private readonly Func<ReplicaSigner> _keys;
    private readonly string _keyFile;
    private readonly Action<string?> _changed;
    private readonly Action _disconnect;
    private readonly ManualResetEventSlim _ending = new();
    private readonly Thread _thread;
    private string? _problem;

    /// <summary>Completes the first check. <paramref name="changed"/> gets each new problem, and null after a recovery.</summary>
    public HsmMonitor(Func<ReplicaSigner> keys, string keyFile, TimeSpan interval, Action<string?> changed, Action disconnect)
    {
        (_keys, _keyFile, _changed, _disconnect) = (keys, keyFile, changed, disconnect);
        Check();
        _thread = new Thread(() => Watch(interval)) { IsBackground = true, Name = "token monitor" };
        _thread.Start();
    }

    public bool CanSign => Volatile.Read(ref _problem) is null;

    public bool HasNextKeys => File.Exists(RenewedKeyFile.NameOf(_keyFile));

    /// <summary>Disconnects the node, which then waits and resends its requests. It would not retry after a refusal.</summary>
    public void Fail(HsmException problem)
    {
        var advice = HasNextKeys ? $"; {RenewedKeyFile.NameOf(_keyFile)} is used once the node reports that its epoch has begun" : "";
        Set(problem.Message + advice);
        _disconnect();
    }

    public void Dispose()
    {
        _ending.Set();
        _thread.Join();
        _ending.Dispose();
    }

    private void Watch(TimeSpan interval)
    {
        while (!_ending.Wait(interval))
            Check();
    }

    private void Check()
    {
        try
        {
            _keys().CheckHsm();
            Set(null);
        }
        catch (HsmException problem)
        {
            Fail(problem);
        }
    }

    private void Set(string? problem)
    {
        if (Interlocked.Exchange(ref _problem, problem) != problem)
            _changed(problem);
    }
}
