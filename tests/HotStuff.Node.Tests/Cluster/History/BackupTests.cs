using System.Buffers;
using System.Text;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Collection(nameof(RecordedChain))]
public sealed class BackupTests(RecordedChain chain)
{
    public static TheoryData<string> Backups => ["young", "full", "paged"];

    [Theory]
    [MemberData(nameof(Backups))]
    public void A_backup_has_every_command_that_was_acknowledged_before_it_began(string name)
    {
        var machine = new KeyValueStore();

        using var offline = OfflineState.OfBackup(chain.Genesis, chain.PathOf(name), machine);

        var result = new ArrayBufferWriter<byte>();
        offline.State.Query(KeyValueCommand.Get("n"u8), result);
        Assert.Equal($"{chain.CountIn(name)}", Encoding.UTF8.GetString(KeyValueResult.TryRead(result.WrittenMemory)!.Value.Span));
    }

    [Theory]
    [MemberData(nameof(Backups))]
    public void A_backup_is_refused_if_any_record_is_forged_or_left_out(string name)
    {
        var records = Forgery.RecordsOf(chain.PathOf(name), Backup.FileType);
        Verify(Rewritten(records));

        // Nothing signs the checksums of blocks.
        foreach (var (index, record) in records.Index().Where(one => one.Item.Kind != RecordKind.Checksums))
        {
            Assert.Throws<StoreException>(() => Verify(Rewritten([.. records[..index], Forgery.WithFlippedBit(record), .. records[(index + 1)..]])));
            Assert.Throws<StoreException>(() => Verify(Rewritten([.. records[..index], .. records[(index + 1)..]])));
        }
    }

    [Fact]
    public void A_backup_that_is_cut_anywhere_is_reported_as_truncated()
    {
        var whole = File.ReadAllBytes(chain.PathOf("paged"));
        var ends = Forgery.RecordsOf(chain.PathOf("paged"), Backup.FileType).SelectMany(record => (long[])[record.Offset, record.Next - 1]);

        foreach (var length in ends.Append(0).Append(20))
            Assert.Contains("is truncated", Assert.Throws<StoreException>(() => Verify(whole[..(int)length])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_of_another_chain_and_another_kind_of_file_are_named_as_such()
    {
        var other = KeyGenerator.Create("other", 4, address: PortPlan.From(20_000).Local).Genesis;
        using var file = File.OpenRead(chain.PathOf("full"));

        Assert.Contains("is of chain", Assert.Throws<StoreException>(() => new Backup(file, "b", other)).Message, StringComparison.Ordinal);
        Assert.Equal("b is not a HotStuff backup file", Assert.Throws<StoreException>(() => Verify(new byte[100])).Message);
    }

    [Fact]
    public async Task A_client_key_reads_only_from_the_replica_that_lists_it()
    {
        var key = new BackupKey(chain.ListedKey.PublicKey, statement => chain.ListedKey.Sign(statement));

        var backup = await chain.BackUpAsync(new MemoryStream(), key);
        var refusal = await Assert.ThrowsAsync<BackupSourceException>(() => chain.BackUpAsync(new MemoryStream(), key, from: 2));

        Assert.NotEmpty(backup.ReadState());
        Assert.StartsWith("no replica accepts this key", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Knowing_an_allowed_public_key_is_not_enough_to_read_a_backup()
    {
        var claimed = Convert.FromHexString(chain.Genesis.Validators[2].IdentityKey);
        var key = new BackupKey(claimed, statement => chain.ListedKey.Sign(statement));

        var refusal = await Assert.ThrowsAsync<BackupSourceException>(() => chain.BackUpAsync(new MemoryStream(), key));

        Assert.True(refusal.IsFinal);
    }

    [Fact]
    public void A_restore_overwrites_nothing_and_leaves_nothing_if_it_fails()
    {
        using var data = new TemporaryDirectory();
        var whole = File.ReadAllBytes(chain.PathOf("paged"));

        Assert.Throws<StoreException>(() => Restore(whole[..^20]));
        Assert.Empty(Directory.GetFileSystemEntries(data.Path));
        Restore(whole);
        Assert.Contains("is not empty", Assert.Throws<StoreException>(() => Restore(whole)).Message, StringComparison.Ordinal);
        Assert.True(OfflineState.HasStore(data.Path));

        void Restore(byte[] file) => new Restoration(new Backup(new MemoryStream(file), "b", chain.Genesis)).Into(data.Path, chain.Genesis);
    }

    [Fact]
    public void An_empty_path_does_not_mean_the_working_directory()
    {
        using var file = File.OpenRead(chain.PathOf("young"));
        var restoration = new Restoration(new Backup(file, "b", chain.Genesis));

        Assert.Throws<ArgumentException>("path", () => new NewFile("").Dispose());
        Assert.Throws<ArgumentException>("path", () => restoration.Into("", chain.Genesis));
    }

    [Fact]
    public async Task A_node_does_not_start_from_an_interrupted_restore()
    {
        await using var nodes = new TestNodes(1);
        Directory.CreateDirectory(Path.Combine(nodes.Directory, "r0", "restoring"));

        var problem = await Assert.ThrowsAsync<StoreException>(() => nodes.StartAsync(0, durable: true));

        Assert.Contains("unfinished restore", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_backup_after_a_restart_of_an_idle_chain_shows_the_last_command()
    {
        await using var nodes = new TestNodes(1);
        await nodes.StartAsync(0, durable: true);
        await using (var client = await nodes.ConnectAsync())
            await client.SubmitAsync(KeyValueCommand.Put("a"u8, "1"u8));
        await nodes.Nodes[0].StopAsync();
        await nodes.StartAsync(0, durable: true);
        var path = Path.Combine(nodes.Directory, "backup");
        using var keys = nodes.KeysOf(0).CreateSigner();

        await using (var file = File.Create(path))
            await new BackupWriter(nodes.ClientOptions, BackupKey.Of(keys), file).WriteAsync(CancellationToken.None);

        using var offline = OfflineState.OfBackup(nodes.Genesis, path, new KeyValueStore());
        Assert.Equal(1, offline.State.CommandsExecuted);
    }

    [Fact]
    public async Task A_running_chain_cannot_be_restored_as_lost()
    {
        await using var file = File.OpenRead(chain.PathOf("paged"));
        var backup = new Backup(file, "b", chain.Genesis);

        var status = await Client.HotStuffClient.AskStatusAsync(chain.Nodes.ClientOptions, includeDigest: false, TimeSpan.FromSeconds(20));

        Assert.Contains("the chain is not lost", RestoreChecks.WhyNotLost(backup, status), StringComparison.Ordinal);
        Assert.Null(RestoreChecks.WhyNotRunning(backup, status));
        Assert.NotNull(RestoreChecks.WhyNotRunning(backup, status with { Replicas = [.. status.Replicas.Take(3), null] }));
    }

    private byte[] Rewritten(IEnumerable<FileRecord> records)
    {
        using var stream = new MemoryStream();
        Forgery.Write(stream, Backup.FileType, chain.Genesis.ChainId, records);
        return stream.ToArray();
    }

    private void Verify(byte[] file) => _ = new Backup(new MemoryStream(file), "b", chain.Genesis).ReadState().Count();
}
