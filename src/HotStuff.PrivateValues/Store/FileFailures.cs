using System.Runtime.ExceptionServices;

namespace HotStuff.PrivateValues;

/// <summary>Lets work continue after a failure of the disk. On a full one, later steps can still delete.</summary>
internal sealed class FileFailures
{
    private ExceptionDispatchInfo? _first;

    public async Task KeepAsync(Task step)
    {
        try
        {
            await step;
        }
        catch (Exception failure) when (FileErrors.Is(failure))
        {
            _first ??= ExceptionDispatchInfo.Capture(failure);
        }
    }

    public void ThrowFirst() => _first?.Throw();
}
