using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

/// <summary>A test with an <see cref="InMemoryClient"/> meets the limits that a replica has.</summary>
[Trait("Run", "long")]
public sealed class SameLimitsTests(SameLimitsTests.Clusters clusters) : IClassFixture<SameLimitsTests.Clusters>
{
    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;

    // Blocks are larger than the budget for results, which then applies only if the chain has signed commands.
    private static readonly ProtocolLimits Limits =
        ChainOptions.Default.Limits with { MaxBlockBytes = 9 * MiB, StorageQuota = 64 * KiB, ResponseQuota = 2 * MiB };

    [Theory]
    [InlineData("command", 256 * KiB, "CommandTooLarge")]
    [InlineData("query", 256 * KiB, "CommandTooLarge")]
    [InlineData("result", 8 * MiB, "ResultForgotten")]
    [InlineData("answer", ExecutionRules.MaxAnswerBytes, "AnswerTooLarge")]
    [InlineData("typed response", MiB - 2, "Failed")]
    [InlineData("typed read", (8 * MiB) - KiB - 3, "Failed")]
    [InlineData("typed answer", ExecutionRules.MaxAnswerBytes - 3, "AnswerTooLarge")]
    [InlineData("typed rows", 6, "StorageQuotaExceeded")]
    [InlineData("typed identifiers", 3, "Overloaded")]
    public async Task A_request_passes_at_a_limit_and_fails_beyond_it_both_in_memory_and_on_a_replica(string limit, int size, string failure)
    {
        var isTyped = limit.StartsWith("typed", StringComparison.Ordinal);
        await using var inMemory = new InMemoryClient(isTyped ? new Texts() : new Zeros(), Limits);

        foreach (var client in new[] { (isTyped ? clusters.Typed : clusters.Plain).Client, inMemory })
            Assert.Equal((null, failure), (await FailureAsync(client, limit, size), await FailureAsync(client, limit, size + 1)));
    }

    private static async Task<string?> FailureAsync(IHotStuffClient client, string limit, int size)
    {
        var typed = new TypedClient(client);
        var request = limit switch
        {
            "command" => client.SubmitAsync(new byte[size]).AsTask(),
            "query" => client.QueryAsync(new byte[size]),
            "result" => client.ReadAsync(BitConverter.GetBytes(size)),
            "answer" => client.QueryAsync(BitConverter.GetBytes(size)),
            "typed response" => typed.SendAsync(new Fill(Rows: 1, size)),
            "typed read" => typed.ReadAsync(new Repeat(size)),
            "typed answer" => typed.QueryAsync(new Repeat(size)),
            "typed rows" => typed.SendAsync(new Fill(size, Letters: 0)),
            _ => SendNamedAsync(),
        };
        return await Record.ExceptionAsync(() => request.Soon()) switch
        {
            HotStuffClientException failure => $"{failure.Reason}",
            RefusedException refusal => refusal.Code,
            var other => other?.ToString(),
        };

        async Task SendNamedAsync()
        {
            for (var id = 0; id < size; id++)
                await typed.SendAsync(new Fill(Rows: 1, 700 * KiB), $"{id}");
        }
    }

    public sealed record Fill(int Rows, int Letters) : ICommand<string>;

    public sealed record Repeat(int Letters) : IQuery<string>;

    public sealed class Clusters : IAsyncLifetime
    {
        public TestCluster Plain { get; private set; } = null!;

        public TestCluster Typed { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            var options = new TestClusterOptions { Replicas = 1, Chain = ChainOptions.Default with { Limits = Limits } };
            Plain = await TestCluster.CreateAsync<Zeros>(options);
            Typed = await TestCluster.CreateAsync<Texts>(options);
        }

        public async Task DisposeAsync()
        {
            await Plain.DisposeAsync();
            await Typed.DisposeAsync();
        }
    }

    private sealed class Texts : TypedStateMachine
    {
        private readonly Table<int, string> _rows = new("rows");

        public string Apply(Fill fill)
        {
            for (var row = 0; row < fill.Rows; row++)
                _rows[row] = $"{NewId()}".PadRight(10_000);
            return new string('a', fill.Letters);
        }

        public string Query(Repeat repeat) => new('a', repeat.Letters);
    }

    /// <summary>Returns as many bytes as a request names.</summary>
    private sealed class Zeros : IStateMachine
    {
        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) => Query(command, result);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write(new byte[BitConverter.ToInt32(query)]);

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }
    }
}
