using System.Collections;
using System.Collections.Immutable;
using static HotStuff.Typed.Tests.ReadBackTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldReadBackTests
{
    [Fact]
    public void The_warning_of_format_3_runs_no_getter_or_enumerator()
    {
        var (record, list) = (new CountedReads(), new CountedList());

        WarningsOf<Document>(record, format: 3);
        WarningsOf<IReadOnlyCollection<Checked>>(list, format: 3);

        Assert.Equal((2, 1), (record.Reads, list.Runs));
        Assert.Contains(".Item2 may lose its comparer", Assert.Single(WarningsOf((1, HighestFirst), format: 3)), StringComparison.Ordinal);
        Assert.Empty(WarningsOf(("\uFFFD", ImmutableSortedSet.Create(1)), format: 3));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Before_format_4_the_row_is_stored_with_one_warning(int format)
    {
        var machine = new OneTable<int, Omitted>(rows => (rows[1] = rows[2] = new Omitted(0)).Tries + rows[1].Tries);
        List<string> warnings = [];
        machine.State.Writes.Warn = warnings.Add;

        Assert.Equal("\0\"3\""u8.ToArray(), machine.Run(Machines.Command(1, "Do", "{}"), format: format));
        Assert.StartsWith("Omitted has code", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private sealed class CountedList : IReadOnlyCollection<Checked>
    {
        public int Runs { get; private set; }

        public int Count => 0;

        public IEnumerator<Checked> GetEnumerator()
        {
            Runs++;
            yield break;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
