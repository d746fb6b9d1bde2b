using Spectre.Console;
using Spectre.Console.Rendering;

namespace HotStuff.CommandLine;

/// <summary>A table that never wraps cells. Overflowing columns continue below, repeating the first column.</summary>
internal sealed class FoldedTable(params string[] columns) : Renderable
{
    private readonly List<string[]> _rows = [];

    /// <summary>Adds a row of markup; trailing cells may be omitted.</summary>
    public void AddRow(params string[] cells) => _rows.Add(cells);

    protected override IEnumerable<Segment> Render(RenderOptions options, int maxWidth) =>
        Fold(options, maxWidth).SelectMany(part => ((IRenderable)part).Render(options, maxWidth));

    private IEnumerable<Table> Fold(RenderOptions options, int maxWidth)
    {
        var next = 1;
        while (next < columns.Length)
        {
            // Each part takes at least one new column, however narrow the terminal is.
            var end = next + 1;
            while (end < columns.Length && WidthOf(Part(next, end + 1), options) <= maxWidth)
                end++;
            yield return Part(next, end);
            next = end;
        }
    }

    private Table Part(int first, int end)
    {
        var table = new Table { Border = TableBorder.Simple };
        foreach (var column in (string[])[columns[0], .. columns[first..end]])
            table.AddColumn(new TableColumn(column) { NoWrap = true });
        foreach (var row in _rows)
            table.AddRow([row[0], .. row.Skip(first).Take(end - first)]);
        return table;
    }

    private static int WidthOf(IRenderable table, RenderOptions options) => table.Measure(options, int.MaxValue).Max;
}
