namespace HotStuff.PrivateValues;

/// <summary>A list of ids in a shelf's folder. Two files take turns, which keeps at least the last million.</summary>
internal sealed class IdLog(string folder, string name)
{
    private const int MaxBytes = 16 * 1024 * 1024;

    public string[] Files { get; } = [$"{name}-0", $"{name}-1"];

    public void Append(IValueFiles files, IReadOnlyCollection<Guid> ids)
    {
        if (ids.Count == 0)
            return;
        var lengths = Array.ConvertAll(Files, file => files.StampOf(folder, file)?.Length ?? 0);
        var current = lengths[0] >= MaxBytes || lengths[1] is > 0 and < MaxBytes ? 1 : 0;
        if (files.AppendIds(folder, Files[current], [.. ids.SelectMany(Ids.BytesOf)]) >= MaxBytes)
            files.Delete(folder, Files[1 - current]);
    }

    public IEnumerable<Guid> Read(IValueFiles files)
    {
        var id = new byte[Ids.Bytes];
        foreach (var file in Files)
        {
            using var log = new BufferedStream(files.Open(folder, file) ?? Stream.Null);
            while (log.ReadAtLeast(id, id.Length, throwOnEndOfStream: false) == id.Length)
                yield return Ids.Read(id);
        }
    }
}
