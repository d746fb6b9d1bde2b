using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Rewrites backups and archive files with valid checksums, as an attacker would.</summary>
internal static class Forgery
{
    public static List<FileRecord> RecordsOf(string path, string type)
    {
        using var stream = File.OpenRead(path);
        var file = new RecordFile(stream, path, type);
        List<FileRecord> records = [];
        for (var offset = file.Start; file.TryRead(offset) is { } record; offset = record.Next)
            records.Add(record);
        return records;
    }

    public static void Write(Stream stream, string type, ChainId chain, IEnumerable<FileRecord> records)
    {
        var file = new RecordFile(stream, "forged", type);
        file.Begin(chain);
        foreach (var record in records)
            file.Append(record.Kind, record.Content.Span);
    }

    public static FileRecord WithFlippedBit(FileRecord record)
    {
        var content = record.Content.IsEmpty ? [0] : record.Content.ToArray();
        content[^1] ^= 1;
        return record with { Content = content };
    }
}
