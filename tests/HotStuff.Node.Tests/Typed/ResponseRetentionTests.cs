using System.Buffers;
using System.Collections.Immutable;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

public sealed class ResponseRetentionTests
{
    private const long Minute = 60_000;
    private const long Day = 24 * 60 * Minute;
    private const long Week = 7 * Day;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(4, 4)]
    [InlineData(1, 4)]
    [InlineData(3, 4)]
    [InlineData(1, Latest.Format)]
    [InlineData(3, Latest.Format)]
    [InlineData(Latest.Format, Latest.Format)]
    public void A_response_keeps_the_retention_of_its_version_across_later_versions_and_formats(int format, int later)
    {
        var tally = new Tally(Week, Minute, Day);

        Assert.Equal("\01"u8, Send(tally, request: 1, after: 0, version: 1, format));
        Assert.Equal("\02"u8, Send(tally, request: 2, after: 0, version: 2, format));

        Assert.Equal("\02"u8, Send(tally, request: 2, Minute, version: 3, later));
        Assert.Equal("\03"u8, Send(tally, request: 2, Minute + 1, version: 3, later));
        Assert.Equal("\01"u8, Send(tally, request: 1, Week, version: 3, later));
        Assert.Equal("\04"u8, Send(tally, request: 1, Week + 1, version: 3, later));
    }

    [Fact]
    public void With_the_shortest_retention_a_late_copy_neither_runs_nor_is_told_that_it_never_ran()
    {
        var (tally, command) = (new Tally(Minute), Command(1, nameof(Add), "{}", Start, isNamed: true));
        tally.Run(command);

        Assert.Equal("\01"u8, tally.Run(command, Start + Minute));
        Assert.Equal((byte)AnswerKind.OutOfTime, tally.Run(command, Start + Minute + 1)[0]);
    }

    [Theory]
    [InlineData(Minute - 1)]
    [InlineData(366 * Day)]
    public void An_invalid_retention_fails_before_its_version_is_active(long retention) => Assert.Contains(
        "ResponseRetentionIn(2)", Assert.Throws<InvalidOperationException>(() => new Tally(Day, retention)).Message, StringComparison.Ordinal);

    [Fact]
    public void The_contract_records_a_retention_unless_it_is_the_default() => Assert.Equal(
        ["2 retention of responses: 7.00:00:00"], Contract.Of(new Tally(Day, Week)).Where(line => line.Contains("retention", StringComparison.Ordinal)));

    [Fact]
    public void Programs_that_disagree_on_the_active_retention_have_different_checksums_at_once()
    {
        Assert.Distinct([ChecksumOf(Minute), ChecksumOf(Day), ChecksumOf(Week)]);
        Assert.Equal(ChecksumOf(Day), ChecksumOf(Day, Minute));

        static uint ChecksumOf(params long[] retentions)
        {
            var tally = new Tally(retentions);
            Send(tally, request: 1, after: 0, version: 1, Latest.Format);
            return ((IStoredMachine)tally).TakeWritesChecksum();
        }
    }

    private static byte[] Send(IStateMachine machine, int request, long after, int version, int format)
    {
        var result = new ArrayBufferWriter<byte>();
        var context = new CommandContext { Time = DateTimeOffset.FromUnixTimeMilliseconds(Start + after), Version = version, TypedFormat = format };
        machine.Apply(context, Command(request, nameof(Add), "{}", Start + after, isNamed: true), result);
        return result.WrittenSpan.ToArray();
    }

    public sealed record Add : ICommand<int>;

    private sealed class Tally(params long[] retentions) : TypedStateMachine
    {
        private readonly ImmutableArray<long> _retentions = [.. retentions];
        private readonly Table<int, int> _counts = new("counts");

        public override int LatestVersion => _retentions.Length;

        public override TimeSpan ResponseRetentionIn(int version) => TimeSpan.FromMilliseconds(_retentions[version - 1]);

        public int Apply(Add _) => _counts[0] = _counts.GetValueOrDefault(0) + 1;
    }
}
