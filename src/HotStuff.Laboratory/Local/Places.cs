using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>Reads the file of <c>bench --places</c>: one line per site, with its name and its one-way delays to all sites.</summary>
internal static class Places
{
    private const int MaxMs = 10_000;

    /// <summary>The delays in milliseconds, by site.</summary>
    /// <exception cref="ProblemException">The file is missing, or is not a square table.</exception>
    public static int[][] Load(string path)
    {
        if (!File.Exists(path))
            throw ProblemException.Usage($"--places is '{path}', which does not exist; allowed is a file with a line for each place");
        var lines = File.ReadLines(path).Index()
            .Select(line => (Number: line.Index + 1, Words: WordsOf(line.Item)))
            .Where(line => line.Words.Length > 0)
            .ToList();
        return lines.Count == 0
            ? throw ProblemException.Usage($"{path} has no place")
            : [.. lines.Select(line => Read(line.Words[1..]) is var row && row.Length == lines.Count && !row.Contains(-1)
                ? row
                : throw ProblemException.Usage(
                    $"{path}, line {line.Number}: allowed are a name and {lines.Count} delays of 0 to {MaxMs} ms"))];

        static string[] WordsOf(string line) => line.Split('#')[0].Split([' ', '\t', ','], StringSplitOptions.RemoveEmptyEntries);

        static int[] Read(string[] words) => Array.ConvertAll(
            words, word => int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) && ms <= MaxMs ? ms : -1);
    }
}
