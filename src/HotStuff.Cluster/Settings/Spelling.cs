namespace HotStuff.Cluster;

/// <summary>Detects mistyped names.</summary>
internal static class Spelling
{
    /// <summary>The Levenshtein distance.</summary>
    public static int Distance(string one, string other)
    {
        int[] above = [.. Enumerable.Range(0, other.Length + 1)];
        for (var i = 0; i < one.Length; i++)
        {
            var row = new int[other.Length + 1];
            row[0] = i + 1;
            for (var j = 0; j < other.Length; j++)
                row[j + 1] = Math.Min(Math.Min(row[j], above[j + 1]) + 1, above[j] + (one[i] == other[j] ? 0 : 1));
            above = row;
        }

        return above[^1];
    }
}
