using System.Text;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The writes and fsyncs of an archive. The simulator overrides them to make them fail, and to lose what is not durable.</summary>
internal class ArchiveDisk
{
    public virtual FileStream Open(string path, FileMode mode) => PrivateFiles.Open(path, mode, FileShare.Read);

    /// <summary>Creates or replaces a small file, atomically and durably.</summary>
    public virtual void Replace(string path, string text) => DurableFile.Create(path, Encoding.UTF8.GetBytes(text), overwrite: true);

    public virtual void Flush(FileStream file) => NewFile.Flush(file);

    /// <inheritdoc cref="NewFile.FlushName"/>
    public virtual void FlushName(string path) => NewFile.FlushName(path);
}
