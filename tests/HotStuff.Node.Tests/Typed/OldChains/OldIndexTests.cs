using static HotStuff.Typed.Tests.Register;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldIndexTests
{
    [Fact]
    public async Task In_typed_format_3_an_index_has_the_key_of_the_row_as_it_is_stored()
    {
        // JSON cannot hold half of a surrogate pair. Typed format 4 rejects such a row.
        using var register = new Register(Mail);
        register.Chain.TypedFormat = 3;
        await register.RunAsync(people => people[1] = new Person("a\ud83d"));

        await register.RunAsync(people => Assert.Single(people.By(Mail).EqualTo(people[1].Mail!)));
    }
}
