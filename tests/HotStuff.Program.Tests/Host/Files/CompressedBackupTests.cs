using System.IO.Compression;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Released.Tests;
using HotStuff.Storage;

namespace HotStuff.Host.Tests.Files;

public sealed class CompressedBackupTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly string _chain;
    private readonly byte[] _plain;

    public CompressedBackupTests()
    {
        _chain = _folder.Extract("format-6/restored");
        _plain = File.ReadAllBytes(PathOf("before.backup"));
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [Trait("Run", "long")]
    [InlineData("backup @before.backup --verify")]
    [InlineData("inspect @before.backup --key-value rows entries")]
    [InlineData("audit @archive --key-value --backup @before.backup")]
    [InlineData("restore @before.backup --dry-run")]
    [InlineData("restore @after.backup --dry-run --own @before.backup")]
    public async Task A_command_reports_the_same_for_a_compressed_backup(string line)
    {
        var words = Array.ConvertAll($"{line} --genesis @genesis.json".Split(' '), word => word[0] == '@' ? PathOf(word[1..]) : word);
        var expected = (await InProcess.RunAsync(words)).Succeeded();

        await File.WriteAllBytesAsync(PathOf("before.backup"), Gzip(_plain));

        Assert.Equal(expected, (await InProcess.RunAsync(words)).Succeeded());
    }

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void A_truncated_or_damaged_file_is_named_as_such()
    {
        var whole = Gzip(_plain);

        Assert.All([2, 30, whole.Length / 2, whole.Length - 12], length =>
            Assert.StartsWith("b.gz is truncated", FailureOf(whole[..length]).Message, StringComparison.Ordinal));
        whole[^5] ^= 1;
        Assert.StartsWith("b.gz is damaged", FailureOf(whole).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void What_no_quorum_has_certified_is_not_decompressed() => Assert.All([0, _plain.Length / 2, _plain.Length], genuine =>
        Assert.InRange(FailureOf(Gzip([.. _plain[..genuine], .. new byte[4_000_000]])).Spooled, 0, _plain.Length + 100_000));

    private static byte[] Gzip(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return compressed.ToArray();
    }

    private (string Message, long Spooled) FailureOf(byte[] compressed)
    {
        using var spool = new NewFile(PathOf("spool"));
        using var content = new CompressedBackup(new MemoryStream(compressed), "b.gz", spool);
        var failure = Assert.Throws<StoreException>(() => new Backup(content, "b.gz", Genesis.Load(PathOf("genesis.json"))).ReadState().Count());
        return (failure.Message, spool.Stream.Length);
    }

    private string PathOf(string name) => Path.Combine(_chain, name);
}
