using CsCheck;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Compares the client table with a naive implementation of its documented rule.</summary>
public sealed class ExactlyOnceTests
{
    private const int Window = 12;

    // Ranges overlap, come out of order and too early; positions drift upwards so that windows move.
    private static readonly Gen<(int Client, int Back, int Count, byte Size)[]> Batches =
        Gen.Select(Gen.Int[1, 3], Gen.Int[-4, 16], Gen.Int[1, 8], Gen.Byte).Array[1, 60];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_table_matches_its_model_under_duplicates_reordering_and_overlap(bool isSigned) =>
        Batches.Sample(
            drawn =>
            {
                var machine = new CountingMachine();
                var table = new ClientTable(Formats.Of(isSigned).Limits with { ClientWindow = Window });
                var model = new Model(isSigned);
                foreach (var batch in Place(Formats.Of(isSigned), drawn))
                    Assert.Equal(model.Execute(batch), Make.Hex(table.Execute(batch, machine)));

                Assert.Equal(model.Runs, machine.Applied.Count);
                Assert.Equal(model.Runs, table.Counters.CommandsExecuted);
            },
            iter: TestDepth.Of(2_000));

    [Fact]
    public void A_client_that_always_leaves_gaps_runs_each_command_once_however_far_it_goes() =>
        Gen.Int[1, 12].Array[300, 400].Sample(
            ahead =>
            {
                var machine = new CountingMachine();
                var table = new ClientTable(Formats.Default.Limits with { ClientWindow = Window });
                var done = new HashSet<long>();
                var low = 0L;
                foreach (var offset in ahead)
                {
                    table.Execute(Make.Batch(1, low + offset, 1), machine);
                    done.Add(low + offset);
                    Assert.Equal(done.Count, machine.Applied.Count);
                    while (done.Contains(low + 1))
                        low++;
                }
            },
            iter: TestDepth.Of(200));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "long")]
    public void A_replica_restored_from_a_snapshot_continues_like_the_others(bool isSigned) =>
        Gen.Select(Batches, Gen.Int[0, 60], Gen.Int[1, 3]).Sample(
            (drawn, cut, sessions) =>
            {
                // Small bounds, so that eviction and forgetting happen during the run.
                var limits = Formats.Of(isSigned).Limits with { ClientWindow = Window, MaxSessions = sessions, MaxBlockBytes = 1024, MaxCommandBytes = 16 };
                var steady = new ReplicatedState(new CountingMachine(), limits);
                var restored = new ReplicatedState(new CountingMachine(), limits);
                var i = 0;
                foreach (var batch in Place(Formats.Of(isSigned), drawn))
                {
                    if (i++ == cut)
                        restored.Restore(Make.Snapshot(steady.Snapshot), Make.Chain);
                    var results = steady.Execute(batch);
                    if (i > cut)
                        Assert.Equal(Make.Hex(results[0]), Make.Hex(restored.Execute(batch)[0]));
                }

                if (i > cut)
                {
                    Assert.Equal(steady.Digest(), restored.Digest());
                    Assert.Equal(Make.Snapshot(steady.Snapshot), Make.Snapshot(restored.Snapshot));
                }
            },
            iter: 2_000);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replaying_a_chain_gives_the_same_results_and_the_same_digest(bool isSigned) =>
        Batches.Sample(
            drawn =>
            {
                var limits = Formats.Of(isSigned).Limits with { ClientWindow = Window, MaxSessions = 2 };
                Block[] chain = [.. Place(Formats.Of(isSigned), drawn).Chunk(3).Select((batches, i) => Formats.Of(isSigned).Block(i + 1, batches))];
                var first = new ReplicatedState(new CountingMachine(), limits);
                var second = new ReplicatedState(new CountingMachine(), limits);
                foreach (var block in chain)
                    Assert.Equal(first.Execute(block).SelectMany(Make.Hex), second.Execute(block).SelectMany(Make.Hex));
                Assert.Equal(first.Digest(), second.Digest());
            },
            iter: TestDepth.Of(500));

    private static IEnumerable<CommandBatch> Place(Formats formats, (int Client, int Back, int Count, byte Size)[] drawn)
    {
        var next = new long[4];
        foreach (var (client, back, count, size) in drawn)
        {
            var first = Math.Max(1, next[client] + 1 - back);
            next[client] = Math.Max(next[client], first + count - 1);
            yield return formats.Batch(client, first, count, sequence => [(byte)(size + sequence), (byte)client]);
        }
    }

    private sealed class Model(bool isSigned)
    {
        private readonly Dictionary<(ClientId, long), (byte[] Result, CommandBatch Batch)> _done = [];

        public long Runs { get; private set; }

        public List<string> Execute(CommandBatch batch)
        {
            var answers = new List<string>();
            var sequence = batch.FirstSequence;
            var comparesBatches = isSigned && !RepeatsOneRun(batch);
            foreach (var command in batch)
                answers.Add($"{sequence} {One(batch, sequence++, command.Span, comparesBatches)}");
            return answers;
        }

        // Whether exactly these numbers ran together. Their results name the commands that ran, so the client notices a difference.
        private bool RepeatsOneRun(CommandBatch batch)
        {
            return BatchAt(0) is { } first && batch.FirstSequence > HighestOf(batch.Client) - Window
                && BatchAt(-1) != first && BatchAt(batch.Count) != first && Enumerable.Range(0, batch.Count).All(i => BatchAt(i) == first);

            CommandBatch? BatchAt(int offset) => _done.GetValueOrDefault((batch.Client, batch.FirstSequence + offset)).Batch;
        }

        private long HighestOf(ClientId client) => _done.Keys.Where(key => key.Item1 == client).Select(key => key.Item2).DefaultIfEmpty().Max();

        private string One(CommandBatch batch, long sequence, ReadOnlySpan<byte> command, bool comparesBatches)
        {
            var client = batch.Client;
            long low = 0;
            while (_done.ContainsKey((client, low + 1)))
                low++;

            if (_done.TryGetValue((client, sequence), out var ran))
            {
                return sequence <= HighestOf(client) - Window ? "ResultForgotten "
                    : comparesBatches && ran.Batch.BodyDigest != batch.BodyDigest ? "NumberTaken "
                    : $"Executed {Convert.ToHexString(ran.Result)}";
            }

            if (sequence > low + Window)
                return "OutsideWindow ";
            var result = CountingMachine.ResultOf(Runs++, command);
            _done.Add((client, sequence), (result, batch));
            return $"Executed {Convert.ToHexString(result)}";
        }
    }
}
