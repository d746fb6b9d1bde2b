namespace HotStuff.Typed;

/// <summary>The name of a table or an index. It is part of the stored keys, where a control character ends it.</summary>
internal static class StoredName
{
    private const int MaxLength = 64;

    public static void Check(string name)
    {
        if (name.Length is 0 or > MaxLength || name.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new ArgumentException($"The name is '{name}'; allowed: 1 to {MaxLength} visible ASCII characters.", nameof(name));
    }
}
