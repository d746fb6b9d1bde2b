using HotStuff.Cluster;
using HotStuff.Consensus;
using static HotStuff.StateMachine.CommandStatus;

namespace HotStuff.Typed.Tests;

/// <summary>From typed format 4, the response to an ordered read is only sent.</summary>
[Trait("Run", "long")]
public sealed class OrderedReadTests
{
    private const int Fails = -1;

    private static readonly byte[] Read = ClubChain.QueryOf(new Ask());

    [Theory]
    [InlineData(3, Fails, false)]
    [InlineData(4, Fails, true)]
    [InlineData(4, 4_150_000, true)]
    [InlineData(4, 5_000_000, true)]
    [InlineData(Latest.Format, Fails, true)]
    [InlineData(Latest.Format, 4_150_000, true)]
    [InlineData(Latest.Format, 5_000_000, true)]
    public void A_read_that_differs_on_one_replica_changes_neither_its_state_nor_its_checksum(int format, int length, bool isSame)
    {
        var (usual, odd) = (OutcomeOf(1), OutcomeOf(length));

        Assert.Equal((isSame, isSame), (usual.State == odd.State, usual.Checksum == odd.Checksum));

        (Digest State, BlockChecksum Checksum) OutcomeOf(int readLength)
        {
            var chain = new ClubChain(new Texts(readLength, writeLength: 100_000), format);
            var results = chain.Execute(Batch(1, Read, Write(1)), Batch(2, Write(2), Read, Write(3)));
            return (chain.State.Digest(), BlockChecksums.Of(chain.State.Last!, results, writes: 0));
        }
    }

    [Fact]
    public void The_checksum_still_covers_the_commands_in_a_batch_with_a_read()
    {
        Assert.NotEqual(ChecksumOf(1), ChecksumOf(2));

        static BlockChecksum ChecksumOf(int writeLength)
        {
            var chain = new ClubChain(new Texts(1, writeLength));
            var results = chain.Execute(Batch(1, Read, Write(1)));
            return BlockChecksums.Of(chain.State.Last!, results, writes: 0);
        }
    }

    [Fact]
    public void A_repeated_batch_gets_the_results_of_its_commands_and_must_read_again()
    {
        var (chain, batch) = (new ClubChain(new Texts(1, 1)), Batch(1, Write(1), Read, Write(2)));

        Assert.Equal([Executed, Executed, Executed], StatusesOf(chain.Execute(batch)[0]));
        Assert.Equal([Executed, ResultForgotten, Executed], StatusesOf(chain.State.FindResults(batch)!));
    }

    [Fact]
    public void The_long_reads_of_a_block_share_a_budget()
    {
        var chain = new ClubChain(new Texts(3_000_000, 1));

        var results = chain.Execute(Batch(1, Read, Read), Batch(2, Read, Read));

        Assert.Equal([Executed, ResultForgotten, Executed, ResultForgotten], results.SelectMany(StatusesOf));
    }

    private static byte[] Write(int request) => Machines.Command(request, nameof(Do), "{}");

    private static CommandBatch Batch(uint client, params ReadOnlyMemory<byte>[] commands) =>
        CommandBatch.Create(new ClientId(client), 1, commands);

    private static List<CommandStatus> StatusesOf(BatchResults results)
    {
        var statuses = new List<CommandStatus>();
        foreach (var result in results)
            statuses.Add(result.Status);
        return statuses;
    }

    public sealed class Texts(int readLength, int writeLength) : TypedStateMachine
    {
        public string Apply(Do command) => new('w', writeLength);

#pragma warning disable MA0012 // Imitates the runtime.
        public string Query(Ask query) => readLength == Fails ? throw new InsufficientMemoryException() : new('r', readLength);
#pragma warning restore MA0012
    }
}
