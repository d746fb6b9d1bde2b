namespace HotStuff.Host.Tests;

/// <summary>The file of <c>bench --places</c>, as editors and spreadsheets save it.</summary>
public sealed class PlacesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("# one way\r\nnear 0 37\r\n\r\nfar\t50  0\r\n")]
    [InlineData("near, 0, 37,\nfar, 50, 0, # back\n")]
    [InlineData("near 0,37\nfar 50,0")]
    [InlineData("near\t\t0\t37\nfar away\t50\t0")]
    [InlineData("1 0 37\n2 50 0")]
    [InlineData("East US 0 37\nWest US 50 0")]
    [InlineData("\"East US 2\"  -  37ms\n  \"DC #2\" 50 ms  0 ms ")]
    [InlineData("from East US \"West US 2\"\nEast US 0 37\n\"West US 2\" 50 0")]
    [InlineData("near far\nnear 0 36.5\nfar 50.4 0")]
    [InlineData("\uFEFF,East US,West US 2\r\nEast US,,37\r\nWest US 2,50,\r\n,,\r\n")]
    [InlineData("\tEast US\tWest US\nEast US\t\t37 ms\nWest US\t50 ms\t\n")]
    [InlineData("Source;A;B\nEast US;;36,5\nWest US;50;")]
    [InlineData("\"Paris, France\",\"0\",\"37\"\n\"Paris, Texas\",\"50\",\"0\"")]
    [InlineData("US 1,,37\nUS 2,50,")]
    public void A_table_of_delays_has_many_spellings(string text) => Assert.Equal([[0, 37], [50, 0]], Load(text));

    [Theory]
    [InlineData("near 0 37\nfar 5o 0", "line 2: 'far' has the delay '5o'; allowed: 0 to 10000 ms")]
    [InlineData("near 0 forty\nfar 50 0", "line 1: 'near' has the delay 'forty'; allowed: 0 to 10000 ms")]
    [InlineData("near 0 10001\nfar 50 0", "line 1: 'near' has the delay '10001'; allowed: 0 to 10000 ms")]
    [InlineData("near 0 -37\nfar 50 0", "line 1: 'near' has the delay '-37'; allowed: 0 to 10000 ms")]
    [InlineData(",near,far\nnear,0,\nfar,50,0", "line 2: 'near' has the delay ''; allowed: 0 to 10000 ms")]
    [InlineData("a 0 37 9\nb 50 0 9", "line 1: the number of delays of 'a' is 3; allowed: one for each place, 2")]
    [InlineData("a 0 37\nb 50 0\nc 9 9", "line 1: the number of delays of 'a' is 2; allowed: one for each place, 3")]
    [InlineData(",B x,A x\nA x,37,0\nB x,0,50", "line 1: the columns must be in the order of the rows: A x, B x")]
    [InlineData("far near\nnear 37 0\nfar 0 50", "line 1: the columns must be in the order of the rows: near, far")]
    [InlineData("\"near,0,37\nfar,50,0", "line 1: a quote is not closed, or is followed by more text in its cell")]
    public void An_error_names_the_line_and_what_is_wrong_in_it(string text, string message) =>
        Assert.Equal($"{_directory.File("places")}, {message}", Assert.Throws<ProblemException>(() => Load(text)).Message);

    private int[][] Load(string text)
    {
        File.WriteAllText(_directory.File("places"), text);
        return Places.Load(_directory.File("places"));
    }
}
