namespace HotStuff.Mutations.Tests;

/// <summary>
/// Mutants quote the sources, so a source change can break their patterns. These quick tests detect that, because the hunts are long.
/// </summary>
public sealed class FittingTests
{
    [Fact]
    public void Every_mutant_changes_text_that_is_in_the_sources() => Assert.False(AllMutants.Misfits.Any(), string.Join('\n', AllMutants.Misfits));
}
