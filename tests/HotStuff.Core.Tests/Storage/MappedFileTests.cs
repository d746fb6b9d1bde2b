namespace HotStuff.Storage.Tests;

public sealed class MappedFileTests
{
    [PlatformFact(Needs.Btrfs)]
    [Trait("Run", "long")]
    public void The_memory_can_be_written_on_a_full_disk_that_copies_on_write()
    {
        using var directory = new TemporaryDirectory();
        var (image, disk) = (directory.File("image"), Directory.CreateDirectory(directory.File("disk")).FullName);
        Assert.Equal(0, SystemProgram.Run("sh", "-c", """truncate -s 300M "$0" && mkfs.btrfs -q "$0" && mount -o loop "$0" "$1" """, image, disk));
        try
        {
            using var mapped = MappedFile.Create(Path.Combine(disk, "running"), MappedFile.OwnBlocksLength);
            SystemProgram.Run("sh", "-c", """for size in 1M 4k 4k 4k; do sync -f "$0"; dd if=/dev/zero of="$0/$((n += 1))" bs=$size; done; sync -f "$0" """, disk);
            Assert.ThrowsAny<IOException>(() => File.WriteAllBytes(Path.Combine(disk, "more"), new byte[1024 * 1024]));

            // The kernel writes, because it returns an error where a write of this process would crash it.
            using var source = File.OpenHandle(image);
            Assert.Equal(16, RandomAccess.Read(source, mapped.Memory.Span[..16], fileOffset: 0));
        }
        finally
        {
            SystemProgram.Run("umount", disk);
        }
    }
}
