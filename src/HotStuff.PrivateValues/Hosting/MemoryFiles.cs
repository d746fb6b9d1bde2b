using System.Collections.Concurrent;

namespace HotStuff.PrivateValues;

/// <summary>The files of a member in a test.</summary>
internal sealed class MemoryFiles : IValueFiles
{
    private readonly ConcurrentDictionary<(string Folder, string Name), (byte[] Bytes, DateTimeOffset Time)> _files = new();

    public IEnumerable<string> Folders() => _files.Keys.Select(key => key.Folder).Distinct();

    public IEnumerable<string> List(string folder) => _files.Keys.Where(key => key.Folder == folder).Select(key => key.Name);

    public Stream? Open(string folder, string name) =>
        _files.TryGetValue((folder, name), out var file) ? new MemoryStream(file.Bytes, writable: false) : null;

    public FileStamp? StampOf(string folder, string name) =>
        _files.TryGetValue((folder, name), out var file) ? new FileStamp(file.Bytes.Length, file.Time) : null;

    public IDraft CreateDraft() => new Draft(this);

    public long AppendIds(string folder, string name, byte[] ids) =>
        Write(folder, name, [.. _files.GetValueOrDefault((folder, name)).Bytes ?? [], .. ids]);

    public void Wipe(string folder, string name, long start, int length) => Array.Clear(_files[(folder, name)].Bytes, (int)start, length);

    public void Delete(string folder, string name) => _files.TryRemove((folder, name), out _);

    public void Flush(string folder)
    {
    }

    private int Write(string folder, string name, byte[] bytes)
    {
        _files[(folder, name)] = (bytes, TimeProvider.System.GetUtcNow());
        return bytes.Length;
    }

    private sealed class Draft(MemoryFiles files) : IDraft
    {
        private readonly MemoryStream _bytes = new();

        public Stream Stream => _bytes;

        public void Commit(string folder, string name, DateTimeOffset? writtenAt = null) => files.Write(folder, name, _bytes.ToArray());

        public void Dispose() => _bytes.Dispose();
    }
}
