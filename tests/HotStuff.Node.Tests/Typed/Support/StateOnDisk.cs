using HotStuff.StateStore;

namespace HotStuff.Typed.Tests;

/// <summary>Keeps the entries of a state machine in a temporary database. Create it before the first command.</summary>
internal sealed class StateOnDisk : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly OverlayEntries _entries;

    public StateOnDisk(IStoredMachine machine) =>
        machine.Store.Stored = _entries = new OverlayEntries(new RocksDisk(_directory.Path, cacheBytes: 8 << 20).Open("live"), _ => { });

    public void WriteBatch()
    {
        using var batch = _entries.Database.Begin(["progress"u8.ToArray()]);
        _entries.Freeze().WriteTo(batch);
        _entries.DropWritten();
    }

    public void Dispose()
    {
        _entries.Database.Dispose();
        _directory.Dispose();
    }
}
