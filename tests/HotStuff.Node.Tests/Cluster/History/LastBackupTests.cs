using HotStuff.Consensus;
using HotStuff.Offline;

namespace HotStuff.Cluster.Tests;

[Collection(nameof(RecordedChain))]
[Trait("Run", "long")]
public sealed class LastBackupTests(RecordedChain chain)
{
    [Fact]
    public async Task Only_a_completed_backup_counts_and_only_on_the_nodes_of_its_owner()
    {
        using var keys = chain.Nodes.KeysOf(2).CreateSigner();
        var ofReplica = await WriteAsync(BackupKey.Of(keys), from: 3);
        var ofJob = await WriteAsync(new BackupKey(chain.ListedKey.PublicKey, statement => chain.ListedKey.Sign(statement)), from: 1);
        Assert.Empty(NodesWithBackup());

        await ofReplica.ReportAsync(CancellationToken.None);
        Assert.Equal([2], NodesWithBackup());

        await ofJob.ReportAsync(CancellationToken.None);
        Assert.Equal([1, 2], NodesWithBackup());
    }

    [Fact]
    public void The_time_survives_a_restart_and_a_damaged_file_counts_as_no_backup()
    {
        using var data = new TemporaryDirectory();
        File.WriteAllText(data.File("last-backup"), "yesterday");
        var before = new LastBackup(data.Path, TimeProvider.System);
        Assert.Equal(0, before.UnixSeconds);

        before.Record();

        Assert.NotEqual(0, before.UnixSeconds);
        Assert.Equal(before.UnixSeconds, new LastBackup(data.Path, TimeProvider.System).UnixSeconds);
    }

    private IEnumerable<int> NodesWithBackup() =>
        Enumerable.Range(0, 4).Where(index => ((IOperatedNode)chain.Nodes.Nodes[index]).LastBackupSeconds > 0);

    private async Task<BackupWriter> WriteAsync(BackupKey key, int from)
    {
        var writer = new BackupWriter(chain.Nodes.ClientOptions, key, new MemoryStream()) { From = new ReplicaId(from) };
        await writer.WriteAsync(CancellationToken.None);
        return writer;
    }
}
