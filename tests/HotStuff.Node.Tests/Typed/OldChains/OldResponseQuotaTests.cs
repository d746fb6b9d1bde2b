using Microsoft.Extensions.DependencyInjection;
using static HotStuff.Typed.Tests.Machines;
using static HotStuff.Typed.Tests.ResponseQuotaTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldResponseQuotaTests
{
    private readonly IStateMachine _office = new Office(maxResponseBytes: Quota);

    [Fact]
    public void Typed_format_4_stores_full_hashes_and_finds_the_responses_of_format_3_until_they_expire()
    {
        var grant = Grant("api");
        byte[] Send(int id, long time, int format) =>
            _office.Run(Command(id, nameof(Order), OrderJson, time + Day, isNamed: true), time, grant: grant, format: format);
        IEnumerable<int> HashLengths() =>
            _office.EntriesOf().Where(entry => entry.Key is [0, (byte)OwnEntry.RequestId, ..]).Select(entry => entry.Key.Length - 2).Order();

        var (old, recent) = (Send(1, Start, format: 3), Send(2, Start, format: 4));

        Assert.Equal(old, Send(1, Start + (2 * Day), format: 4));
        Assert.Equal(recent, Send(2, Start + (2 * Day), format: 4));
        Assert.Equal([16, 32], HashLengths());
        Assert.NotEqual(old, Send(1, Start + (2 * Day) + 1, format: 4));
        Assert.Equal([32], HashLengths());
    }
}
