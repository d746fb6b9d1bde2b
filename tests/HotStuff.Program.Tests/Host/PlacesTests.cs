using System.Text;

namespace HotStuff.Host.Tests;

/// <summary>The file of <c>bench --places</c>, as editors and spreadsheets save it.</summary>
public sealed class PlacesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("# one way\r\nnear, 0, 37\r\n\r\nfar,  50, 0\r\n")]
    [InlineData("1,0,37\r2,50,0")]
    [InlineData("near,-,37ms\nfar,50 ms,0 ms ")]
    [InlineData("from,near,far\nnear,0,36.5\nfar,50.4,0")]
    [InlineData("\uFEFF,East US,West US 2\r\nEast US,,37\r\nWest US 2,50,\r\n,,\r\n")]
    [InlineData("\"Paris, France\",\"0\",\"37\"\n\"Paris, Texas\",\"50\",\"0\"")]
    public void A_table_is_read_as_editors_and_spreadsheets_save_it(string text) => Assert.Equal([[0, 37], [50, 0]], Load(text));

    [Fact]
    public void PowerShells_UTF_16_is_read_and_Latin_1_is_named_as_the_cause()
    {
        Assert.Equal([[0, 37], [50, 0]], Load("Zürich,0,37\r\nfar,50,0", Encoding.Unicode));
        Assert.EndsWith(
            "save it as UTF-8", Assert.Throws<ProblemException>(() => Load("Zürich,0", Encoding.Latin1)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("near 0 37\nfar 50 0", "'near 0 37' has no comma; save the file as CSV, with commas between the cells")]
    [InlineData("near;0;36,5\nfar;50;0", "'far;50;0' has no comma")]
    [InlineData("near\t0\t37\nfar\t50\t0", "has no comma")]
    [InlineData("near,0,37\nfar,5o,0", "'far' has the delay '5o'; allowed: 0 to 10000 ms")]
    [InlineData("near,0,10001\nfar,50,0", "'near' has the delay '10001'")]
    [InlineData("near,0,-37\nfar,50,0", "'near' has the delay '-37'")]
    [InlineData(",near,far\nnear,0,\nfar,50,0", "'near' has the delay ''")]
    [InlineData("a,0,37,9\nb,50,0,9", "'a' has 3 delays for 2 rows")]
    [InlineData("a,0,37\nb,50,0\nc,9,9", "'a' has 2 delays for 3 rows")]
    [InlineData(",B x,A x\nA x,37,0\nB x,0,50", "a header that names the places in the order of the rows")]
    [InlineData("\"near,0,37\nfar,50,0", "cannot be read: Line 1")]
    [InlineData("# nothing", "has no place")]
    public void An_error_names_the_row_and_what_is_wrong_in_it(string text, string message) =>
        Assert.Contains(message, Assert.Throws<ProblemException>(() => Load(text)).Message, StringComparison.Ordinal);

    private int[][] Load(string text, Encoding? encoding = null)
    {
        File.WriteAllText(_directory.File("places"), text, encoding ?? new UTF8Encoding());
        return Places.Load(_directory.File("places"));
    }
}
