using HotStuff.PrivateValues;

namespace HotStuff.NodeSimulation;

/// <summary>A directory of private values. It outlives the processes of its host.</summary>
/// <param name="time">The host's clock.</param>
/// <param name="changed">Gets a file's bytes before and after each change.</param>
internal sealed class ValueDisk(Func<DateTimeOffset> time, Action<byte[]?, byte[]?> changed) : IValueFiles
{
    private readonly SortedDictionary<string, (byte[] Bytes, DateTimeOffset Time)> _files = new(StringComparer.Ordinal);
    private readonly List<Draft> _drafts = [];

    /// <summary>Whether no write succeeds. Another program takes any space that is freed.</summary>
    public bool IsFull { get; set; }

    /// <summary>Called before each change, and may throw.</summary>
    public Action Changing { get; set; } = () => { };

    /// <summary>Whether a file with this name, or a draft, has these bytes.</summary>
    public bool Has(string name, ReadOnlySpan<byte> marker, bool withDrafts)
    {
        var files = _files.Where(file => file.Key.EndsWith(name, StringComparison.Ordinal)).Select(file => file.Value.Bytes);
        foreach (var bytes in files.Concat(withDrafts ? _drafts.Select(draft => draft.GetBuffer()) : []))
        {
            if (bytes.AsSpan().IndexOf(marker) >= 0)
                return true;
        }

        return false;
    }

    /// <summary>Does what a host does at its start.</summary>
    public void DeleteDrafts() => _drafts.Clear();

    public void Lose() => _files.Clear();

    public IEnumerable<string> Folders() => [.. _files.Keys.Select(path => path.Split('/')[0]).Distinct()];

    public IEnumerable<string> List(string folder) =>
        [.. _files.Keys.Select(path => path.Split('/')).Where(path => path[0] == folder).Select(path => path[1])];

    public Stream? Open(string folder, string name) => Find(folder, name) is { } bytes ? new MemoryStream(bytes, writable: false) : null;

    public FileStamp? StampOf(string folder, string name) =>
        _files.TryGetValue($"{folder}/{name}", out var file) ? new FileStamp(file.Bytes.Length, file.Time) : null;

    public IDraft CreateDraft()
    {
        _drafts.Add(new Draft(this));
        return _drafts[^1];
    }

    public long AppendIds(string folder, string name, byte[] ids)
    {
        RequireSpace();
        Change(folder, name, [.. Find(folder, name) ?? [], .. ids]);
        return Find(folder, name)!.Length;
    }

    public void Wipe(string folder, string name, long start, int length)
    {
        byte[] bytes = [.. Find(folder, name)!];
        Array.Clear(bytes, (int)start, length);
        Change(folder, name, bytes);
    }

    public void Delete(string folder, string name) => Change(folder, name, null);

    public void Flush(string folder) => Changing();

    private byte[]? Find(string folder, string name) => _files.GetValueOrDefault($"{folder}/{name}").Bytes;

    private void RequireSpace()
    {
        if (IsFull)
            throw new IOException("No space left on device");
    }

    private void Change(string folder, string name, byte[]? bytes, DateTimeOffset? writtenAt = null)
    {
        Changing();
        var before = Find(folder, name);
        if (bytes is null)
            _files.Remove($"{folder}/{name}");
        else
            _files[$"{folder}/{name}"] = (bytes, writtenAt ?? time());
        if (Shelf.IsValueFile(name))
            changed(before, bytes);
    }

    private sealed class Draft(ValueDisk disk) : MemoryStream, IDraft
    {
        public Stream Stream => this;

        // In a subclass, all other ways to write end here.
        public override void Write(byte[] buffer, int offset, int count)
        {
            disk.RequireSpace();
            base.Write(buffer, offset, count);
        }

        public void Commit(string folder, string name, DateTimeOffset? writtenAt = null) => disk.Change(folder, name, ToArray(), writtenAt);

        protected override void Dispose(bool disposing)
        {
            disk._drafts.Remove(this);
            base.Dispose(disposing);
        }
    }
}
