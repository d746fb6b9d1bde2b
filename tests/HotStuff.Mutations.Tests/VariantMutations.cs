using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// One mutant for each variant of the protocol that a directed hunt finds immediately. The quick tests run only these mutants.
/// </summary>
public sealed class VariantMutations(ITestOutputHelper output)
    : MutationTests(output, [.. LockMutations.Mutants, .. OneRoundMutations.Mutants])
{
    [Theory]
    [InlineData("the lock does not move")]
    [InlineData("hotstuff2: the lock is a block too low")]
    [InlineData("basic: the pre-commit certificate does not lock")]
    [InlineData("a block need not extend what its statuses choose")]
    public void A_mutant_of_each_variant_is_found(string mutant) => Find(mutant);

    [Theory]
    [InlineData("the lock does not move")]
    [InlineData("hotstuff2: the lock is a block too low")]
    [InlineData("basic: the pre-commit certificate does not lock")]
    [Trait("Run", "long")]
    public void The_model_rejects_a_step_of_each_mutant(string mutant) => Refuse(mutant);
}
