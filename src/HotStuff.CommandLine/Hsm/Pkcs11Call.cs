using HotStuff.Hosting;
using Net.Pkcs11Interop.Common;

namespace HotStuff.CommandLine;

/// <summary>Calls a PKCS#11 library with a timeout, and turns its errors into <see cref="HsmException"/>s.</summary>
internal static class Pkcs11Call
{
    private const int TimeoutSeconds = 30;

    public static T Run<T>(string token, Func<T> call)
    {
        using var watchdog = Watchdog();
        try
        {
            return call();
        }
        catch (Pkcs11Exception e)
        {
            throw new HsmException(token, $"{e.Method} failed with {e.RV}; check the device and its library's configuration", e);
        }
        catch (AttributeValueException e)
        {
            throw new HsmException(token, e.Message, e);
        }
    }

    /// <summary>Kills the process unless disposed in time. A native call cannot be canceled, and could also block a normal exit.</summary>
    public static Timer Watchdog() => new(
        static _ =>
        {
            Console.Error.WriteLine($"hotstuff: the PKCS#11 library has not responded for {TimeoutSeconds} s; check the device");
            OwnProcess.Abort();
        },
        state: null,
        TimeSpan.FromSeconds(TimeoutSeconds),
        Timeout.InfiniteTimeSpan);
}
