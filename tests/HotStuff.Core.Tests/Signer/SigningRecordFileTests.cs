using HotStuff.Consensus;

namespace HotStuff.Signer.Tests;

public sealed class SigningRecordFileTests : IDisposable
{
    private const int Page = 4096;

    private readonly TestDirectory _directory = new();
    private readonly RecordOwner _owner = new(new ChainId(Digest.Of("chain"u8)), new ReplicaId(2));

    private string FilePath => _directory.File("signed.record");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_last_record_is_read_by_the_next_process()
    {
        var record = SigningRecord.Empty;
        foreach (var statement in Statements())
        {
            Assert.Null(record.Add(statement, out record));
            using var written = Open();
            written.Write(record);
        }

        using var file = Open();

        Assert.Equal(record with { Checkpoints = [] }, file.Record with { Checkpoints = [] });
        Assert.Equal(record.Checkpoints.ToArray(), file.Record.Checkpoints.ToArray());
        Assert.All(Statements(), statement => Assert.Null(file.Record.Add(statement, out _)));
    }

    [Fact]
    public void A_record_that_a_crash_left_unfinished_does_not_count()
    {
        using (var file = Open())
            file.Write(Voted(view: 1));
        var before = File.ReadAllBytes(FilePath);
        using (var file = Open())
            file.Write(Voted(view: 2));
        var after = File.ReadAllBytes(FilePath);
        // A torn write: the start of the new record overwrites an old one, and is not yet marked as synced.
        var begun = LatestPage(before) == 1 ? 2 * Page : Page;
        after.AsSpan(LatestPage(after) * Page, 100).CopyTo(before.AsSpan(begun));
        File.WriteAllBytes(FilePath, before);

        using var reopened = Open();

        Assert.Equal(new View(1), reopened.Record.LastVote?.View);
    }

    [Fact]
    public void A_damaged_record_is_refused_and_the_line_says_what_to_do()
    {
        using (var file = Open())
            file.Write(Voted(view: 1));
        var whole = File.ReadAllBytes(FilePath);
        var latest = LatestPage(whole) * Page;
        foreach (var position in new[] { 0, 9, latest, latest + 40, latest + 100, latest + 2047 })
        {
            var damaged = whole.ToArray();
            damaged[position] ^= 1;
            File.WriteAllBytes(FilePath, damaged);

            var problem = Assert.Throws<ConfigurationProblemException>(Open);

            Assert.StartsWith(
                $"{FilePath}: the signing record is damaged: check the disk, remove the file,", problem.Message, StringComparison.Ordinal);
        }

        File.WriteAllBytes(FilePath, []);
        Assert.Throws<ConfigurationProblemException>(Open);
    }

    [Fact]
    public void A_record_of_another_replica_or_chain_is_refused()
    {
        Open().Dispose();

        Assert.Contains("of r2 on chain", Refusal(_owner with { Replica = new ReplicaId(1) }), StringComparison.Ordinal);
        Assert.Contains("--record and --key must belong to the same replica", Refusal(_owner with { Chain = default }), StringComparison.Ordinal);

        string Refusal(RecordOwner owner) =>
            Assert.Throws<ConfigurationProblemException>(() => SigningRecordFile.Open(Path.GetDirectoryName(FilePath)!, owner)).Message;
    }

    [Fact]
    public void Two_processes_do_not_write_one_record()
    {
        using var first = Open();

        var refused = Assert.Throws<ConfigurationProblemException>(Open);
        Assert.StartsWith($"{FilePath}: cannot open the signing record", refused.Message, StringComparison.Ordinal);
    }

    private static SigningRecord Voted(long view) => SigningRecord.Empty with { LastVote = TestChain.Statement(view) };

    private static IEnumerable<RecordedStatement> Statements()
    {
        yield return new RecordedStatement.Proposal(Epoch.Genesis, new View(4), new BlockId(Digest.Of([4])));
        yield return new RecordedStatement.Vote(TestChain.Statement(view: 5));
        yield return new RecordedStatement.Complaint(TestChain.Giving(5));
        yield return new RecordedStatement.End(new EndStatement(Epoch.Genesis, new Height(9), default, default, Digest.Of([9])));
        for (var height = 1; height <= SigningRecord.MaxCheckpoints; height++)
        {
            var statement = new CheckpointStatement(Epoch.Genesis, new Height(height), default, Digest.Of([1]));
            yield return new RecordedStatement.Checkpoint(statement);
        }
    }

    /// <summary>
    /// The disk page of the latest record. Records alternate between two pages, and the file begins with the latest record's number.
    /// </summary>
    private static int LatestPage(byte[] file) => 1 + (file[7] & 1);

    private SigningRecordFile Open() => SigningRecordFile.Open(Path.GetDirectoryName(FilePath)!, _owner);
}
