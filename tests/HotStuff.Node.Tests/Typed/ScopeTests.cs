namespace HotStuff.Typed.Tests;

/// <summary>Only rules that speak of scopes let a grant with a scope in.</summary>
public sealed class ScopeTests
{
    [Fact]
    public async Task Forbidding_one_command_opens_no_request_to_a_scope()
    {
        var chain = new InMemoryClient(new GuardedNotes());
        await new TypedClient(chain.As("alpha")).SendAsync(new Write("public/menu"));
        var kiosk = new TypedClient(chain.As("alpha", "kiosk", scope: "public/"));

        foreach (var call in (Func<Task>[])[
            () => kiosk.SendAsync(new Write("public/menu")),
            () => kiosk.ReadAsync(new Read("public/menu")),
            () => kiosk.ReadWithNumberAsync(new Read("public/menu")),
            () => kiosk.QueryAsync(new Read("public/menu")),
            () => kiosk.ChangesAsync(after: 0).FirstAsync().AsTask()])
        {
            Assert.Contains("ScopeAllows", await DenialAsync(call()), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_request_with_a_scope_must_pass_both_rules()
    {
        var kiosk = new TypedClient(new InMemoryClient(new ScopedNotes()).As("alpha", "kiosk", scope: "public/"));

        await kiosk.SendAsync(new Write("public/menu"));

        Assert.Contains("ScopeAllows", await DenialAsync(kiosk.SendAsync(new Write("payroll/ann"))), StringComparison.Ordinal);
        Assert.Contains("nobody may purge", await DenialAsync(kiosk.SendAsync(new Purge())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_override_of_WhyDenied_opens_scopes_only_until_the_move_to_format_6()
    {
        var chain = new InMemoryClient(new GuardedNotes()) { TypedFormat = 5 };
        var kiosk = new TypedClient(chain.As("alpha", scope: "public/"));
        await kiosk.SendAsync(new Write("payroll/ann"));

        chain.TypedFormat = 6;

        await DenialAsync(kiosk.SendAsync(new Write("payroll/ann")));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public async Task A_rule_for_scopes_holds_in_older_formats_too(int format)
    {
        var kiosk = new TypedClient(new InMemoryClient(new ScopedNotes()) { TypedFormat = format }.As("alpha", scope: "public/"));

        Assert.Contains("ScopeAllows", await DenialAsync(kiosk.SendAsync(new Write("payroll/ann"))), StringComparison.Ordinal);
    }

    private static async Task<string> DenialAsync(Task call)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => call);
        Assert.Equal(ClientFailure.Denied, failure.Reason);
        return failure.Message;
    }

    private sealed record Write(string Key) : ICommand;

    private sealed record Purge : ICommand;

    private sealed record Read(string Key) : IQuery<bool>;

    private class GuardedNotes : TypedStateMachine
    {
        private readonly Table<string, bool> _notes = new("notes");

        public void Apply(Write write) => _notes[write.Key] = true;

        public void Apply(Purge _) => _notes.Remove("payroll/ann");

        public bool Query(Read read) => _notes[read.Key];

        protected override string? WhyDenied(ClientGrant grant, object request) => request is Purge ? "nobody may purge" : null;

        protected override ChangeFilter ChangeFilterFor(ClientGrant grant) => new(change => change.Caller?.Owner == grant.Owner, _ => true);
    }

    private sealed class ScopedNotes : GuardedNotes
    {
        protected override bool ScopeAllows(ClientGrant grant, object request) =>
            request is Purge || (request is Write write && write.Key.StartsWith(grant.Scope, StringComparison.Ordinal));
    }
}
