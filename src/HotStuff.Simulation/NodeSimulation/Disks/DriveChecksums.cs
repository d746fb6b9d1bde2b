using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>
/// One process's access to the checksums on a <see cref="Drive"/>. A power loss keeps them all, which is the harder case: they may then be
/// ahead of the blocks, whereas a lost one only leaves its block unchecked.
/// </summary>
internal sealed class DriveChecksums(Drive drive, SimulatedProcess process) : IChecksumDisk
{
    public string Name => drive.Checksums.Name;

    public string? Build
    {
        get => Readable.Build;
        set => Writable.Build = value;
    }

    private MemoryChecksums Readable
    {
        get
        {
            drive.Access(process, isWrite: false);
            return drive.Checksums;
        }
    }

    private MemoryChecksums Writable => drive.IsFull && !process.IsDead ? throw drive.Fail("the disk is full") : Readable;

    public ChecksumPage Read(long number) => Readable.Read(number);

    public void Write(long page, int offset, ReadOnlySpan<byte> bytes, bool flushes) => Writable.Write(page, offset, bytes, flushes);

    public void DeleteBelow(long page) => Readable.DeleteBelow(page);

    public void Dispose()
    {
    }
}
