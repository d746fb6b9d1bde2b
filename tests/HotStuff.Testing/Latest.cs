namespace HotStuff.Testing;

/// <summary>What a new chain runs, as constants for attributes and default arguments.</summary>
public static class Latest
{
    /// <summary>The latest typed format. A convention test compares it with the product's.</summary>
    public const int Format = 6;
}
