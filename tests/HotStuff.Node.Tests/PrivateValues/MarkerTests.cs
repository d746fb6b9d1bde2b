using System.Text;

namespace HotStuff.PrivateValues.Tests;

/// <summary>The tests of erasure search the files of running replicas.</summary>
public sealed class MarkerTests
{
    [PlatformFact(Needs.Unix)]
    public void A_text_is_found_in_a_file_that_its_writer_has_locked()
    {
        using var directory = new TemporaryDirectory();
        var marker = Marker.New();
        using var snapshot = File.OpenHandle(directory.File("snapshot"), FileMode.CreateNew, FileAccess.Write, FileShare.None);
        RandomAccess.Write(snapshot, Encoding.UTF8.GetBytes(marker), fileOffset: 0);

        Assert.Equal(["snapshot"], Marker.FilesWith(marker, directory.Path));
    }
}
