using System.Buffers;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class RunTwiceTests
{
    [Fact]
    public async Task A_response_that_depends_on_the_clock_is_reported() => Assert.Matches(
        """^Do\{\} is not deterministic: it returned "\d+", and then "\d+"\.""",
        await FailureAsync(() => new OneTable<int, int>(_ => DateTimeOffset.UtcNow.Ticks)));

    [Fact]
    public async Task A_random_row_is_reported() => Assert.Matches(
        """it wrote rows: "[-\w]+", and then rows: "[-\w]+"\.""",
        await FailureAsync(() => new OneTable<int, Guid>(rows => (rows[1] = Guid.NewGuid()) == Guid.Empty)));

    [Fact]
    public async Task A_field_that_snapshots_lack_is_found()
    {
        await using var client = new InMemoryClient(new RunTwice(() => new Forgetful()));
        await client.SubmitAsync("one"u8.ToArray());

        var failure = await Assert.ThrowsAsync<TestKitException>(async () => await client.SubmitAsync("two"u8.ToArray()));

        Assert.StartsWith(@"two is not deterministic: it returned \x02, and then \x01", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_allocates_no_more_in_a_large_state()
    {
        var chain = new ClubChain(new RunTwice(() => new Club()), quota: 1 << 30);
        chain.Send(new Enroll(0, 1));
        var small = Allocated();
        chain.Send(new Enroll(0, 10_000));

        Assert.InRange(Allocated(), 0, 2 * small);

        long Allocated()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal("true", chain.Send(new Expel(0)));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static async Task<string> FailureAsync(Func<IStateMachine> create) =>
        (await Assert.ThrowsAsync<TestKitException>(() => new TypedClient(new InMemoryClient(new RunTwice(create))).SendAsync(new Do()))).Message;

    private sealed class Forgetful : IStateMachine
    {
        private byte _count;

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => result.Write([++_count]);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => destination.Write("nothing"u8);

        public void Restore(ReadOnlySpan<byte> snapshot) => _count = 0;
    }
}
