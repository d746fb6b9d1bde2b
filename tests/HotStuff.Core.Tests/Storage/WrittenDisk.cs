namespace HotStuff.Storage.Tests;

/// <summary>
/// A model of a directory with its synced and unsynced writes. <see cref="Leave"/> draws one possible outcome of a power failure.
/// </summary>
/// <remarks>
/// The guarantees are those of fsync(2) and of ext4's journal. Content is on the disk after an fsync of its file. After later writes, each
/// disk page may be as it was, or as after any of the writes. The file may have its old length, or get its new length before its content.
/// Name changes persist in order; those before an fsync of a directory, or of a file that is new or has grown, are on the disk.
/// </remarks>
internal sealed class WrittenDisk(string root)
{
    private const int Page = 4096;

    private readonly Dictionary<string, Content> _names = [];
    private readonly Dictionary<string, Content> _flushedNames = [];
    private readonly List<Action<Dictionary<string, Content>>> _renamings = [];
    private readonly HashSet<string> _directories = [];

    /// <summary>Loads the directory's current content, if it exists.</summary>
    public void Load()
    {
        if (!Directory.Exists(root))
            return;
        foreach (var directory in Directory.GetDirectories(root))
            _directories.Add(directory);
        foreach (var file in Directory.GetFiles(root, "*", SearchOption.AllDirectories))
            _names[file] = _flushedNames[file] = new Content(File.ReadAllBytes(file));
    }

    public void MakeDirectory(string path)
    {
        if (path != root)
            _directories.Add(path);
    }

    /// <summary>Opens a file, and optionally creates or truncates it.</summary>
    public void Open(string path, bool creates, bool empties)
    {
        if (!creates || (!empties && _names.ContainsKey(path)))
            return;
        var file = new Content([]);
        Change(names => names[path] = file);
    }

    public void Rename(string from, string to) => Change(names =>
    {
        if (names.Remove(from, out var file))
            names[to] = file;
    });

    public void Remove(string path) => Change(names => names.Remove(path));

    public void Append(string path, byte[] bytes) => _names[path].Write(_names[path].Length, bytes);

    public void Write(string path, int offset, byte[] bytes) => _names[path].Write(offset, bytes);

    public void Truncate(string path, int length) => _names[path].Length = length;

    /// <summary>Syncs a file or a directory.</summary>
    public void Flush(string path)
    {
        var file = _names.GetValueOrDefault(path);
        if (file is { HasItsLength: true })
        {
            file.Flush();
            return;
        }

        file?.Flush();
        _renamings.ForEach(change => change(_flushedNames));
        _renamings.Clear();
    }

    /// <summary>Writes to another directory what may be on the disk if the power fails now.</summary>
    public void Leave(string target, Random random)
    {
        var names = new Dictionary<string, Content>(_flushedNames);
        foreach (var change in _renamings.Take(random.Next(_renamings.Count + 1)))
            change(names);
        Directory.CreateDirectory(target);
        foreach (var directory in _directories)
            Directory.CreateDirectory(target + directory[root.Length..]);
        foreach (var (path, file) in names)
            File.WriteAllBytes(target + path[root.Length..], file.AfterLoss(random));
    }

    private void Change(Action<Dictionary<string, Content>> change)
    {
        change(_names);
        _renamings.Add(change);
    }

    /// <summary>A file's synced bytes, and the writes since the last fsync.</summary>
    private sealed class Content(byte[] flushed)
    {
        private readonly List<(int Offset, byte[] Bytes)> _writes = [];
        private byte[] _flushed = flushed;

        public int Length { get; set; } = flushed.Length;

        /// <summary>Whether the file's length is already on the disk, so that an fsync changes only content.</summary>
        public bool HasItsLength => Length == _flushed.Length && Length > 0;

        public void Write(int offset, byte[] bytes)
        {
            _writes.Add((offset, bytes));
            Length = Math.Max(Length, offset + bytes.Length);
        }

        public void Flush()
        {
            _flushed = After(Length, _ => int.MaxValue);
            _writes.Clear();
        }

        /// <summary>One possible content after a power failure.</summary>
        public byte[] AfterLoss(Random random)
        {
            int[] lengths = [_flushed.Length, Length, random.Next(Math.Min(_flushed.Length, Length), Math.Max(_flushed.Length, Length) + 1)];
            // Either all disk pages reflect the same write, or each reflects a different one.
            var all = random.Next(_writes.Count + 1);
            var isTorn = random.Next(2) == 0;
            var writesOf = new Dictionary<int, int>();
            return After(lengths[random.Next(lengths.Length)], page =>
            {
                if (!writesOf.TryGetValue(page, out var writes))
                    writesOf[page] = writes = isTorn ? random.Next(_writes.Count + 1) : all;
                return writes;
            });
        }

        /// <summary>The content with this length, where each disk page has received the given number of the first writes.</summary>
        private byte[] After(int length, Func<int, int> writesOf)
        {
            if (_writes.Count == 0 && length == _flushed.Length)
                return _flushed;
            var content = _flushed.ToArray();
            Array.Resize(ref content, length);
            for (var i = 0; i < _writes.Count; i++)
            {
                var (offset, bytes) = _writes[i];
                var end = Math.Min(length, offset + bytes.Length);
                for (var at = offset; at < end;)
                {
                    var page = at / Page;
                    var next = Math.Min(end, (page + 1) * Page);
                    if (i < writesOf(page))
                        bytes.AsSpan(at - offset, next - at).CopyTo(content.AsSpan(at));
                    at = next;
                }
            }

            return content;
        }
    }
}
