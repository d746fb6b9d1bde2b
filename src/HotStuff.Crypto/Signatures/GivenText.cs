namespace HotStuff.Signatures;

/// <summary>Shortens input for one-line error messages.</summary>
internal static class GivenText
{
    private const int MaxLength = 40;

    public static string Shown(string given)
    {
        var line = new string(given.Select(c => char.IsControl(c) ? '?' : c).Take(MaxLength).ToArray());
        return given.Length > MaxLength ? line + "..." : line;
    }
}
