namespace HotStuff.Mutations.Tests;

/// <summary>Selects the mutant that runs. The sources that <see cref="MutantCompiler"/> compiles read the selection from here.</summary>
public static class ActiveMutant
{
    // Each hunt (a search for a broken invariant) has one thread, and several hunts run concurrently.
    [ThreadStatic]
    private static int s_number;

    /// <summary>The number of this thread's mutant; 0 runs the unmodified sources.</summary>
    public static int Number
    {
        get => s_number;
        set => s_number = value;
    }
}
