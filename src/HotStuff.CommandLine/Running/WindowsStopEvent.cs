using System.Runtime.Versioning;

namespace HotStuff.CommandLine;

/// <summary>Windows has no SIGTERM to send, so one hotstuff process asks another to stop through a named event.</summary>
internal sealed class WindowsStopEvent : IDisposable
{
    private readonly EventWaitHandle _event;
    private readonly RegisteredWaitHandle _wait;

    /// <summary>Calls <paramref name="stop"/> on the thread pool when this process is asked to stop.</summary>
    [SupportedOSPlatform("windows")]
    public WindowsStopEvent(Action stop)
    {
        _event = new EventWaitHandle(initialState: false, EventResetMode.ManualReset, NameOf(Environment.ProcessId));
        _wait = ThreadPool.RegisterWaitForSingleObject(_event, (_, _) => stop(), state: null, Timeout.Infinite, executeOnlyOnce: true);
    }

    /// <summary>Returns false if the process does not listen: it is still starting, or runs in another logon session.</summary>
    [SupportedOSPlatform("windows")]
    public static bool TrySignal(int processId)
    {
        if (!EventWaitHandle.TryOpenExisting(NameOf(processId), out var stop))
            return false;
        using (stop)
            return stop.Set();
    }

    public void Dispose()
    {
        _wait.Unregister(waitObject: null);
        _event.Dispose();
    }

    private static string NameOf(int processId) => $"hotstuff-stop-{processId}";
}
