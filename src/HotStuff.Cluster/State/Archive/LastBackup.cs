using System.Globalization;
using System.Text;

namespace HotStuff.Cluster;

/// <summary>When this node's owner last completed a backup. One thread records it, and any thread may read it.</summary>
internal sealed class LastBackup
{
    private readonly string? _file;
    private readonly TimeProvider _time;
    private long _unixSeconds;

    /// <param name="dataDirectory">Keeps the time across restarts; null to keep it in memory.</param>
    /// <param name="time">The node's clock.</param>
    public LastBackup(string? dataDirectory, TimeProvider time)
    {
        _file = dataDirectory is null ? null : Path.GetFullPath(Path.Combine(dataDirectory, "last-backup"));
        _time = time;
        try
        {
            if (File.Exists(_file) && long.TryParse(File.ReadAllText(_file), CultureInfo.InvariantCulture, out var stored))
                _unixSeconds = stored;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The alert then asks for a backup, which writes the file again.
        }
    }

    /// <summary>0 if no backup is known.</summary>
    public long UnixSeconds => Volatile.Read(ref _unixSeconds);

    public void Record()
    {
        var now = _time.GetUtcNow().ToUnixTimeSeconds();
        // A reader that repeats its report causes at most one write per second.
        if (Interlocked.Exchange(ref _unixSeconds, now) == now || _file is null)
            return;
        try
        {
            DurableFile.Create(_file, Encoding.ASCII.GetBytes(now.ToString(CultureInfo.InvariantCulture)), overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An older time only makes the alert fire early. The store reports a failing disk.
        }
    }
}
