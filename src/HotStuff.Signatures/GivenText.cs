namespace HotStuff.Signatures;

/// <summary>Shortens input for one-line error messages.</summary>
internal static class GivenText
{
    private const int Longest = 40;

    public static string Shown(string given)
    {
        var line = new string(given.Select(c => char.IsControl(c) ? '?' : c).Take(Longest).ToArray());
        return given.Length > Longest ? line + "..." : line;
    }
}
