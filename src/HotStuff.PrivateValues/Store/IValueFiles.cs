namespace HotStuff.PrivateValues;

/// <summary>Folders of files that are replaced as a whole. Callers serialize the changes of each folder. Methods may block.</summary>
internal interface IValueFiles
{
    /// <summary>False if the volume is so full that a new value could leave no room for an erasure, or for a replica beside it.</summary>
    bool HasRoom => true;

    IEnumerable<string> Folders();

    IEnumerable<string> List(string folder);

    /// <summary>Null if the file is absent. The stream stays readable if the file is replaced or deleted.</summary>
    Stream? Open(string folder, string name);

    /// <summary>Null if the file is absent.</summary>
    FileStamp? StampOf(string folder, string name);

    IDraft CreateDraft();

    /// <summary>Durably appends ids to a file, after removing a torn one at its end. Returns the file's length.</summary>
    long AppendIds(string folder, string name, byte[] ids);

    /// <summary>Durably overwrites a part of a file with zeros, which usually needs no free space.</summary>
    void Wipe(string folder, string name, long start, int length);

    void Delete(string folder, string name);

    /// <summary>Makes the commits and deletions in a folder durable.</summary>
    void Flush(string folder);
}

/// <summary>A file that is being written. Disposing it deletes it, unless it is committed.</summary>
internal interface IDraft : IDisposable
{
    Stream Stream { get; }

    /// <summary>A copy gets the time of its original.</summary>
    void Commit(string folder, string name, DateTimeOffset? writtenAt = null);
}

internal readonly record struct FileStamp(long Length, DateTimeOffset WrittenAt);
