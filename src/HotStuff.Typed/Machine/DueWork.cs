namespace HotStuff.Typed;

/// <summary>Tells a host whether timers or a new version wait for a command to trigger them. Any thread may read it.</summary>
internal sealed class DueWork
{
    // 0 means unknown.
    private volatile int _versionBegun;
    private long _nextTimer = Clock.Never;

    /// <summary>No timer is due before this time, in Unix milliseconds.</summary>
    public long NextTimer => Volatile.Read(ref _nextTimer);

    public bool NeedsTick(DateTimeOffset now, int version) => !HasBegun(version) || NextTimer <= now.ToUnixTimeMilliseconds();

    /// <summary>Whether a command has run since the version came into force.</summary>
    public bool HasBegun(int version) => _versionBegun >= version;

    public void Publish(long nextTimer, int versionBegun)
    {
        Volatile.Write(ref _nextTimer, nextTimer);
        _versionBegun = versionBegun;
    }

    /// <summary>Asks for a tick, because the state has been replaced.</summary>
    public void Forget() => _versionBegun = 0;
}
