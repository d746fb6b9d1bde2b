using System.Globalization;

namespace HotStuff.StateStore;

/// <summary>Notes as files in a database's directory, where RocksDB ignores them.</summary>
internal sealed class NoteFiles(RocksDisk disk, string database) : IDatabaseNotes
{
    private const string Prefix = "note-";

    public byte[] Read(long number)
    {
        try
        {
            return File.ReadAllBytes(PathOf(number));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    public void Write(long number, byte[] note) => disk.Change(() => DurableFile.Write(PathOf(number), note, FileMode.Create));

    public void DeleteBelow(long number) => WorkLock.TryCleanUp(() =>
    {
        foreach (var file in Directory.GetFiles(disk.PathOf(database), $"{Prefix}*"))
        {
            if (long.TryParse(Path.GetFileName(file.AsSpan())[Prefix.Length..], CultureInfo.InvariantCulture, out var own) && own < number)
                File.Delete(file);
        }
    });

    private string PathOf(long number) => Path.Combine(disk.PathOf(database), Prefix + number.ToString(CultureInfo.InvariantCulture));
}
