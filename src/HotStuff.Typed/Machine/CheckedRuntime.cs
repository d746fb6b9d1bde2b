namespace HotStuff.Typed;

/// <summary>
/// Keeps typed rules on one major version of .NET. Each new one changes some results of parsing and arithmetic, with which stored blocks
/// would replay differently, and replicas would diverge.
/// </summary>
internal static class CheckedRuntime
{
    /// <summary>Raise it only after comparing the results of both runtimes (docs/internals/typed-encoding.md).</summary>
    public const int Major = 11;

    /// <exception cref="InvalidOperationException">The runtime has another major version.</exception>
    public static void Require(Version runtime)
    {
        if (runtime.Major != Major)
        {
            throw new InvalidOperationException(
                $"This program runs on .NET {runtime}, but this release of HotStuff runs typed rules only on .NET {Major}, because another "
                + $"version may compute other results. Target net{Major}.0 and run it on .NET {Major}, or upgrade HotStuff.");
        }
    }
}
