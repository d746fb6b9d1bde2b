using System.Text;

namespace HotStuff.Typed.Tests;

public sealed class WrappedCommandTests() : CommandTests(client => Wrapper.Around(client));

[Trait("Run", "long")]
public sealed class WrappedRequestTests() : RequestTests(client => Wrapper.Around(client));

public sealed class WrapperTests
{
    private readonly InMemoryClient _chain = new(new Notes());

    public static TheoryData<string> Kinds => ["forwarding", "released", "loose mock", "strict mock"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Text_that_fits_only_as_UTF_8_passes_every_kind_of_wrapper(string kind) =>
        Assert.Equal(12_000, await Connect(kind).SendAsync(new Note(new string('ж', 12_000))));

    [Fact]
    public async Task A_forwarding_wrapper_passes_on_the_typed_format()
    {
        var notes = Connect("forwarding");

        await notes.SendAsync(new Note("ж"));

        Assert.Equal("""{"text":"ж"}""", Encoding.UTF8.GetString((await notes.ChangesAsync().FirstAsync().Soon()).Command.Span));
    }

    private TypedClient Connect(string kind) => new(kind switch
    {
        "forwarding" => Wrapper.Around(_chain),
        "released" => new Switchable(_chain),
        "loose mock" => Wrapper.Around(_chain, type => type.IsValueType ? Activator.CreateInstance(type) : null),
        _ => Wrapper.Around(_chain, _ => throw new NotSupportedException()),
    });

    public sealed record Note(string Text) : ICommand<int>;

    internal sealed class Notes : TypedStateMachine
    {
        private readonly Table<int, string> _notes = new("notes");

        public int Apply(Note note) => (_notes[0] = note.Text).Length;
    }
}
