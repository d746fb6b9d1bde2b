using HotStuff.Cluster;
using Microsoft.VisualBasic.FileIO;

namespace HotStuff.Laboratory;

/// <summary>Reads the file of <c>bench --places</c>: one row per site, with its name and its one-way delays to all sites.</summary>
/// <remarks>The file is either a spreadsheet's export with one delimiter, or typed by hand with any spaces, tabs and commas.</remarks>
internal static class Places
{
    private const int MaxMs = 10_000;

    // Commas come last, because a file with another delimiter may have decimal commas.
    private static readonly string[] Delimiters = [";", "\t", ","];

    /// <summary>The delays in whole milliseconds, by site.</summary>
    /// <exception cref="ProblemException">The file is missing, or is not a square table.</exception>
    public static int[][] Load(string path)
    {
        if (!File.Exists(path))
            throw ProblemException.Usage($"--places is '{path}', which does not exist; allowed: a file with a line for each place");
        var lines = LinesOf(path)
            .Select((text, index) => new Line($"{path}, line {index + 1}", WithoutComment(text)))
            .Where(line => line.Text.Trim(' ', '\t', ',', ';').Length > 0)
            .ToList();
        if (lines.Count == 0)
            throw ProblemException.Usage($"{path} has no place");

        var delimiter = Array.Find(Delimiters, one => lines.TrueForAll(line => line.Text.Contains(one, StringComparison.Ordinal)));
        if (delimiter is null)
            return ReadTable(WithoutHeader(lines.ConvertAll(WordsOf)));
        try
        {
            return ReadTable(WithoutHeader(lines.ConvertAll(line => new Row(line.Position, CellsOf(line, delimiter)))));
        }
        catch (ProblemException) when (TryReadWords(lines) is { } table)
        {
            return table;
        }
    }

    private static string[] LinesOf(string path)
    {
        try
        {
            return BoundedFile.ReadText(path).Split(["\r\n", "\r", "\n"], StringSplitOptions.None);
        }
        catch (Exception e) when (FileErrors.Is(e))
        {
            throw ProblemException.Usage($"{path} cannot be read: {FileErrors.CauseOf(path, e)}");
        }
    }

    /// <summary>A file that was typed by hand may have a tab or comma in every line, too.</summary>
    private static int[][]? TryReadWords(List<Line> lines)
    {
        try
        {
            return ReadTable(lines.ConvertAll(WordsOf));
        }
        catch (ProblemException)
        {
            return null;
        }
    }

    private static string WithoutComment(string line)
    {
        var isQuoted = false;
        for (var i = 0; i < line.Length; i++)
        {
            isQuoted ^= line[i] == '"';
            if (line[i] == '#' && !isQuoted)
                return line[..i];
        }

        return line;
    }

    private static string[] CellsOf(Line line, params string[] delimiters)
    {
        using var parser = new TextFieldParser(new StringReader(line.Text));
        parser.SetDelimiters(delimiters);
        try
        {
            return parser.ReadFields() ?? [""];
        }
        catch (MalformedLineException)
        {
            throw ProblemException.Usage($"{line.Position}: a quote is not closed, or is followed by more text in its cell");
        }
    }

    /// <summary>The name reaches up to the first number, so a name with a number as a word of its own needs quotes.</summary>
    private static Row WordsOf(Line line)
    {
        var words = Array.FindAll(CellsOf(line, " ", "\t", ","), word => word.Length > 0);
        var name = words.TakeWhile((word, index) => index == 0 || IsText(word)).ToArray();
        return new Row(line.Position, [string.Join(' ', name), .. words.Skip(name.Length).Where(word => word != "ms")]);
    }

    private static bool IsText(string cell) => cell is [not ((>= '0' and <= '9') or '-' or '+' or '.'), ..];

    private static List<Row> WithoutHeader(List<Row> rows)
    {
        if (rows.Count == 1 || rows[1].Delays.Length != rows.Count - 1 || !IsHeader(rows[0]))
            return rows;
        var places = rows[1..];
        CheckOrder(rows[0], places.ConvertAll(row => row.Name));
        return places;
    }

    private static bool IsHeader(Row row) => row.Delays.Length == 0 || Array.Exists(row.Delays, IsText);

    /// <summary>A header may abbreviate the names, but must not list them in another order.</summary>
    private static void CheckOrder(Row header, List<string> names)
    {
        var columns = (header.Delays.Length == 0 ? header.Name.Split(' ') : header.Cells).TakeLast(names.Count).ToList();
        if (columns.ToHashSet(StringComparer.Ordinal).SetEquals(names) && !columns.SequenceEqual(names, StringComparer.Ordinal))
            throw ProblemException.Usage($"{header.Position}: the columns must be in the order of the rows: {string.Join(", ", names)}");
    }

    private static int[][] ReadTable(List<Row> rows) => [.. rows.Select((row, index) => ReadRow(row, index, rows.Count))];

    private static int[] ReadRow(Row row, int index, int count)
    {
        var delays = row.Delays.Select((cell, column) => column == index && cell is "" or "-" ? 0 : ReadDelay(row, cell)).ToArray();
        return delays.Length == count
            ? delays
            : throw ProblemException.Usage(
                $"{row.Position}: the number of delays of '{row.Name}' is {delays.Length}; allowed: one for each place, {count}");
    }

    private static int ReadDelay(Row row, string cell) =>
        Units.TryParseDuration(cell, out var delay, out _, unit: "ms") && delay.TotalMilliseconds is >= 0 and <= MaxMs
            ? (int)Math.Round(delay.TotalMilliseconds, MidpointRounding.AwayFromZero)
            : throw ProblemException.Usage($"{row.Position}: '{row.Name}' has the delay '{cell}'; allowed: 0 to {MaxMs} ms");

    private sealed record Line(string Position, string Text);

    private sealed record Row(string Position, string[] Cells)
    {
        public string Name => Cells[0];

        public string[] Delays => Cells[1..];
    }
}
