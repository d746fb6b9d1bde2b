using HotStuff.StateStore;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class ExpiringResponsesTests
{
    private const long Minute = 60_000;

    private static readonly byte[] Tick = [(byte)RequestKind.Tick];

    [Fact]
    public void Responses_that_expire_one_by_one_share_a_few_seeks_on_disk()
    {
        var (tally, entries) = (new Tally(), new OverlayEntries(new MemoryDisk().Open("live"), _ => { }));
        ((IStoredMachine)tally).Store.Stored = entries;
        for (var request = 0; request < 1_000; request++)
            tally.Run(Named(request, deadline: Start + request));
        var before = entries.Reads;

        for (var time = 1; time <= 1_000; time++)
            tally.Run(Tick, Start + Minute + time);

        Assert.InRange(entries.Reads - before, 1, 5);
        Assert.DoesNotContain((char)OwnEntry.NamedResponse, tally.OwnEntriesOf());
    }

    [Theory]
    [InlineData(3, 4)]
    [InlineData(3, Latest.Format)]
    [InlineData(Latest.Format, Latest.Format)]
    public void A_replica_that_reads_ahead_has_the_state_of_one_that_restarts_before_each_command(int firstFormat, int laterFormat)
    {
        var (tally, random, time) = (new Tally(), new Random(1), Start);
        var earlier = tally.SnapshotOf();
        for (var request = 0; request < 400; request++)
        {
            if (request % 100 == 50)
                earlier = tally.SnapshotOf();
            if (request % 100 == 99)
                ((IStateMachine)tally).Restore(earlier);
            IStateMachine restarted = new Tally();
            restarted.Restore(tally.SnapshotOf());

            // With whole minutes, a new response often expires together with some that were read ahead, or between them.
            time += random.Next(20) == 0 ? Minute : 0;
            var command = Named(request, deadline: time + (random.Next(3) * Minute));
            var format = request < 200 ? firstFormat : laterFormat;

            Assert.Equal(restarted.Run(command, time, format: format), tally.Run(command, time, format: format));
            Assert.Equal(restarted.Digest(), ((IStateMachine)tally).Digest());
        }
    }

    private static byte[] Named(int request, long deadline) => Command(request, nameof(Add), "{}", deadline, isNamed: true);

    public sealed record Add : ICommand<int>;

    private sealed class Tally : TypedStateMachine
    {
        private readonly Table<int, int> _counts = new("counts");

        public override TimeSpan ResponseRetentionIn(int version) => TimeSpan.FromMilliseconds(Minute);

        public int Apply(Add _) => _counts[0] = _counts.GetValueOrDefault(0) + 1;
    }
}
