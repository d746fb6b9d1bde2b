namespace HotStuff.Released.Tests;

/// <summary>A list in <c>Lists/</c> of what the release offers, one thing a line. It may grow, and loses nothing.</summary>
internal static class ReleasedList
{
    /// <summary>The lines of a list.</summary>
    public static IReadOnlyList<string> Read(string name)
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Released", "Lists", name));
        Assert.NotEmpty(lines);
        return lines;
    }

    /// <summary>
    /// Asserts that everything in the list is still offered. What is offered now goes to <c>offered/</c>: the list
    /// of the next release.
    /// </summary>
    public static void Holds(string name, IEnumerable<string> offered)
    {
        var now = offered.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray();
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "offered"));
        File.WriteAllLines(Path.Combine(folder.FullName, name), now);

        var gone = Read(name).Except(now, StringComparer.Ordinal).ToArray();
        Assert.True(gone.Length == 0, $"{name}: released, and not offered any more:\n{string.Join('\n', gone)}");
    }
}
