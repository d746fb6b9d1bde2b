using static HotStuff.Typed.Tests.WrapperTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldWrapperTests
{
    private readonly InMemoryClient _chain = new(new Notes());

    [Theory]
    [MemberData(nameof(Kinds), MemberType = typeof(WrapperTests))]
    public async Task In_format_1_a_retry_through_a_wrapper_has_the_bytes_of_the_first_attempt(string kind)
    {
        _chain.TypedFormat = 1;
        await new TypedClient(_chain).SendAsync(new Note("ж"), "one");

        Assert.Equal(1, await Connect(kind).SendAsync(new Note("ж"), "one"));
    }

    private TypedClient Connect(string kind) => new(kind switch
    {
        "forwarding" => Wrapper.Around(_chain),
        "released" => new Switchable(_chain),
        "loose mock" => Wrapper.Around(_chain, type => type.IsValueType ? Activator.CreateInstance(type) : null),
        _ => Wrapper.Around(_chain, _ => throw new NotSupportedException()),
    });
}
