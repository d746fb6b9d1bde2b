using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests.Named;

public sealed record Note(string Text, string? User = null) : ICommand<string>, IUserRequest;

public sealed record Who(string? User = null) : IQuery<string>, IUserRequest;

public sealed record Reminded : IQuery<string>;

public readonly record struct Stamp(int Number, string? User = null) : IUserRequest;

[JsonDerivedType(typeof(Signed), "signed")]
public abstract record Step;

public sealed record Signed(string? User = null) : Step, IUserRequest;

public sealed record Batch(
    ImmutableArray<Note> Notes, ImmutableSortedDictionary<string, Step>? Steps = null, Stamp? Stamp = null, Batch? Rest = null) : ICommand<string>
{
    public IEnumerable<string?> Users() =>
    [
        .. Notes.Select(note => note.User), .. Steps?.Values.Select(step => ((Signed)step).User) ?? [],
        .. Stamp is { } stamp ? [stamp.User] : (string?[])[], .. Rest?.Users() ?? [],
    ];
}

public sealed record Late([Since(3)] string? User = null) : IUserRequest;

public sealed record Growing(Late Late, Note Note, [Since(2)] string? User = null) : ICommand<string>, IUserRequest;

[ClientsMaySend]
public sealed record Remind(string About, string? User = null) : ICommand, IUserRequest;

public sealed class Notes : TypedStateMachine
{
    private readonly Table<string, string> _notes = new("notes");

    public override int LatestVersion => 3;

    public static string Apply(Batch batch) => string.Join(' ', batch.Users());

    public static string Apply(Growing growing) => $"{growing.Note.User},{growing.User},{growing.Late.User}";

    public static string Query(Who who) => who.User ?? "";

    public string Query(Reminded query) => _notes["reminded"];

    public string Apply(Note note) => _notes[note.Text] = note.User ?? "";

    public void Apply(Remind remind)
    {
        if (Caller is null)
            _notes["reminded"] = remind.User!;
        else
            Schedule(Now, remind with { User = remind.About });
    }

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;
}

[Trait("Run", "long")]
public sealed class UserNameTests
{
    private static readonly Batch Deep = new(
        [new Note("a")], ImmutableSortedDictionary<string, Step>.Empty.Add("b", new Signed()), new Stamp(3), new Batch([new Note("d")]));

    private readonly TestClock _clock = new();
    private readonly InMemoryClient _chain;

    public UserNameTests() => _chain = new(new Notes(), clock: _clock);

    [Fact]
    public async Task The_users_of_two_members_and_an_observer_never_have_the_same_name()
    {
        Assert.Equal("alpha/42", await As("alpha").ForUser("42").SendAsync(new Note("a")));
        Assert.Equal("beta/42", await As("beta").SendAsync(new Note("b", "42")));
        Assert.Equal("observer:alpha/42", await new TypedClient(_chain.AsObserver("alpha")).ForUser("42").ReadAsync(new Who()));

        var changes = As("beta").ChangesAsync().Where(change => change.Is<Note>(out _)).Take(2);
        Assert.Equal(["alpha/42", "beta/42"], await changes.Select(change => change.Is<Note>(out var note) ? note.User : null).ToListAsync());
    }

    [Fact]
    public async Task Two_members_that_name_no_user_are_different_users_at_any_depth()
    {
        Assert.Equal("alpha", await As("alpha").ForUser(null).SendAsync(new Note("a")));
        Assert.Equal("beta beta beta beta", await As("beta").SendAsync(Deep));
        Assert.Equal("observer:alpha", await new TypedClient(_chain.AsObserver("alpha")).ReadAsync(new Who()));
    }

    [Fact]
    public async Task Code_may_name_a_user_as_a_row_does_but_not_the_user_of_another_member()
    {
        var (alpha, beta) = (As("alpha"), As("beta"));

        Assert.Equal("alpha/ann", await alpha.ForUser("alpha/ann").SendAsync(new Note("a", "ann")));
        Assert.Equal("alpha/https://sso/ann", await alpha.ForUser("https://sso/ann").ReadAsync(new Who()));
        await AssertDeniedAsync(beta.ForUser("alpha/ann").SendAsync(new Note("a")));
        await AssertDeniedAsync(beta.ForUser("alpha/ann").ReadAsync(new Who()));
        await AssertDeniedAsync(beta.ForUser("alpha/ann").QueryAsync(new Who()));
    }

    [Theory]
    [InlineData("Note", """{"text":"a","user":"NAME"}""")]
    [InlineData("Batch", """{"notes":[{"text":"a","user":"beta/bob"},{"text":"b","user":"NAME"}]}""")]
    [InlineData("Batch", """{"notes":[],"steps":{"a":{"$type":"signed","user":"NAME"}}}""")]
    [InlineData("Batch", """{"notes":[],"rest":{"notes":[],"stamp":{"number":1,"user":"NAME"}}}""")]
    public async Task Replicas_deny_each_name_that_is_not_of_the_caller_at_any_depth(string type, string json)
    {
        Assert.Equal(AnswerKind.Answer, await SubmitAsync("beta/ann"));
        foreach (var name in (string[])["alpha/ann", "ann", "beta", "", "/beta/ann", "betamax/ann", "Beta/ann"])
            Assert.Equal((name, AnswerKind.Denied), (name, await SubmitAsync(name)));

        async Task<AnswerKind> SubmitAsync(string name)
        {
            var call = Envelope.Call(type, Encoding.UTF8.GetBytes(json.Replace("NAME", name, StringComparison.Ordinal)));
            var deadline = _clock.GetUtcNow().AddSeconds(30).ToUnixTimeMilliseconds();
            var result = await _chain.As("beta").SubmitAsync(Envelope.Command(RequestKind.NamedCommand, Calls.IdOf($"{name}.", type), deadline, call));
            return (AnswerKind)result.Result.Span.TrimStart((byte)AnswerKind.NotStored)[0];
        }
    }

    [Fact]
    public async Task A_timer_may_have_the_user_of_any_member()
    {
        await As("alpha").SendAsync(new Remind("beta/bob"));
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("beta/bob", await As("alpha").ReadAsync(new Reminded()));
    }

    [Theory]
    [InlineData(5, "ann")]
    [InlineData(6, "alpha/ann")]
    public async Task A_request_gets_its_user_at_any_depth_and_the_callers_records_stay_as_they_are(int format, string name)
    {
        _chain.TypedFormat = format;
        var ann = As("alpha").ForUser("ann");

        Assert.Equal($"{name} {name} {name} {name}", await ann.SendAsync(Deep));
        Assert.All(Deep.Users(), Assert.Null);
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => ann.SendAsync(Deep with { Stamp = new Stamp(3, "bob") }));
        Assert.Contains("names another user", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_host_a_part_gets_the_user_of_the_whole()
    {
        _chain.Version = 3;

        Assert.Equal("alpha/ann,alpha/ann,alpha/bob", await As("alpha").SendAsync(new Growing(new Late("bob"), new Note("a"), "ann")));
    }

    [Fact]
    public async Task Only_the_names_that_the_active_version_lacks_are_left_out()
    {
        _chain.Version = 1;
        var (ann, growing) = (As("alpha").ForUser("ann"), new Growing(new Late(), new Note("a")));

        Assert.Equal("alpha/ann,,", await ann.SendAsync(growing, "first"));
        _chain.Version = 2;
        Assert.Equal("alpha/ann,alpha/ann,", await ann.SendAsync(growing));
        _chain.Version = 3;
        Assert.Equal("alpha/ann,alpha/ann,alpha/ann", await ann.SendAsync(growing));
        Assert.Equal("alpha/ann,,", await ann.SendAsync(growing, "first"));
    }

    [Fact]
    public void A_part_whose_converter_would_hide_its_user_is_rejected()
    {
        var mistake = Assert.Throws<InvalidOperationException>(() => new Hiding());

        Assert.Contains("Hidden is an IUserRequest within Hide", mistake.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_gets_its_name_later_keeps_the_names_of_its_users()
    {
        var grant = TestAuthorities.Grant(default, "alpha", new byte[32], "service", TestAuthorities.ReadAndWrite, "", expiry: null);
        var unnamed = new ProtocolLimits { Authorities = new ClientAuthorities([grant.Owner]) };
        var named = unnamed with { Owners = new([new ListedOwner(grant.Owner, "alpha", [grant.Owner], [])]) };

        var name = MemberUsers.Of(grant, [unnamed, named])!.NameOfCaller("ann");

        Assert.Equal($"{grant.Owner}/ann", name);
        Assert.True(UserNames.IsOf(grant.BoundTo(new EpochOwners(named.Authorities, named.Owners)), name));
    }

    [Fact]
    public async Task A_chain_in_memory_keeps_its_names_when_it_moves_to_format_6()
    {
        _chain.TypedFormat = 5;
        await As("alpha").TickAsync();
        _chain.TypedFormat = 6;

        Assert.Equal("ann", await As("alpha").ForUser("ann").SendAsync(new Note("a")));
    }

    [Theory]
    [InlineData(5, "ann")]
    [InlineData(6, "alpha/ann")]
    [Trait("Run", "long")]
    public async Task The_genesis_decides_the_names_after_an_epoch_in_format_6_and_a_restart(int founded, string name)
    {
        await using var cluster = await TestCluster.CreateAsync<Notes>(new() { Replicas = 1, Authorities = ["alpha", "beta"], TypedFormat = founded });
        var (ann, beta) = (new TypedClient(cluster.As("alpha")).ForUser("ann"), new TypedClient(cluster.As("beta")).ForUser("alpha/ann"));
        Assert.Equal(name, await ann.SendAsync(new Note("a")));

        await cluster.BeginEpochAsync("format 6", current => NextEpoch.Draft(current, current.Validators, limits: current.Limits with { TypedFormat = 6 }));
        await cluster.KillAsync(0);
        await cluster.StartAsync(0);

        Assert.Equal((name, name, name), (await ann.SendAsync(new Note("b")), await ann.ReadAsync(new Who()), await ann.QueryAsync(new Who())));
        foreach (var send in (Func<Task>[])[() => beta.ReadAsync(new Who()), () => beta.QueryAsync(new Who()), () => beta.SendAsync(new Note("c"))])
            await (founded == 6 ? AssertDeniedAsync(send()) : send());
    }

    private static async Task AssertDeniedAsync(Task request)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => request);
        Assert.Equal(ClientFailure.Denied, failure.Reason);
        Assert.Contains("must begin with beta/", failure.Message, StringComparison.Ordinal);
    }

    private TypedClient As(string member) => new(_chain.As(member));

    [JsonConverter(typeof(HiddenConverter))]
    public sealed record Hidden(string? User) : IUserRequest;

    public sealed record Hide(Hidden Part) : ICommand<string>;

    private sealed class Hiding : TypedStateMachine
    {
        public static string Apply(Hide hide) => $"{hide.Part.User}";
    }

    private sealed class HiddenConverter : JsonConverter<Hidden>
    {
        public override Hidden Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString());

        public override void Write(Utf8JsonWriter writer, Hidden value, JsonSerializerOptions options) => writer.WriteStringValue(value.User);
    }
}
