using System.CommandLine;
using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff grant</c>: signs a client's rights offline.</summary>
internal sealed class GrantCommand : HostCommand
{
    private static readonly string[] DefaultRights = ["read", "write"];

    private readonly Argument<string> _client = new("KEY") { Description = "The client's public key, as printed by hotstuff client-key" };
    private readonly Option<string?> _authority = NewOption.OptionalText("--authority", "The authority's key file", "FILE");
    private readonly Option<string?> _name = NewOption.OptionalText("--name", "A human-readable name for the client", "NAME");
    private readonly Option<string[]> _rights = NewOption.Several(
        "--rights", "The client's rights; by default read and write. An administrator can revoke keys", [.. DefaultRights, "administer"]);

    private readonly Option<string> _scope = NewOption.Text(
        "--scope",
        "The key prefix that the client may access; empty for all keys. Other state machines may interpret it differently",
        "",
        "TEXT");

    private readonly Option<string?> _until = NewOption.OptionalText(
        "--until", "The last day on which the grant is valid, in UTC", "YYYY-MM-DD");
    private readonly Option<string?> _out = NewOption.OptionalText(
        "--out", "The output file; by default NAME.grant", "FILE");
    private readonly Option<string?> _directory = CommonOptions.Directory();
    private readonly Option<string?> _genesis = CommonOptions.Genesis("The genesis file of the chain, instead of --dir");

    public GrantCommand()
        : base("grant", "Grants rights to a client, on a chain that has authorities.")
    {
        Arguments.Add(_client);
        foreach (var required in (Option[])[_authority, _name, _until])
            required.Required = true;
        Add(_authority, _name, _rights, _scope, _until, _out, _directory, _genesis);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff grant KEY --authority admin.key --name alice --scope orders/ --until 2030-12-31",
        "hotstuff grant KEY --authority admin.key --name admin --rights administer --until 2030-12-31",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var client = PublicKeys.Read("KEY", arguments.GetRequiredValue(_client));
        var name = Text(_name, arguments.GetRequiredValue(_name)!, 1, ClientGrant.MaxNameBytes);
        var scope = Text(_scope, arguments.GetRequiredValue(_scope), 0, ClientGrant.MaxScopeBytes);
        var until = Expiry(arguments.GetRequiredValue(_until)!);
        var file = arguments.GetValue(_out) ?? $"{name}.grant";
        var genesis = CommonOptions.FindGenesis(arguments.GetValue(_genesis), arguments.GetValue(_directory));
        var authorities = CredentialOptions.AuthoritiesOf(genesis);
        var names = arguments.IsGiven(_rights) ? arguments.GetRequiredValue(_rights) : DefaultRights;
        var rights = names.Aggregate(ClientRights.None, (all, right) => all | Enum.Parse<ClientRights>(right, ignoreCase: true));
        using var authority = ClientKey.Load(arguments.GetRequiredValue(_authority)!, Pkcs11Hsm.Shared);
        RetiredAuthority.Reject(genesis, authority);
        var grant = ClientGrant.Create(
            genesis.ChainId, authority.PublicKey.Span, client, name, rights, scope, until, statement => authority.Sign(statement));
        GrantFile.Save(file, grant);
        var where = scope.Length == 0 ? "" : $", within the scope {scope}";
        Console.Out.WriteLine($"{file}: {name} may {string.Join(", ", names)} until the end of {arguments.GetValue(_until)} UTC{where}");
        if (!authorities.Contains(authority.PublicKey.Span))
            Console.Out.WriteLine("the genesis file does not list this authority: the grant is valid only in epochs that list it");
        return Task.FromResult(ExitCode.Ok);
    }

    private static string Text(Option option, string text, int min, int max) =>
        Encoding.UTF8.GetByteCount(text) is var bytes && bytes >= min && bytes <= max
            ? text
            : throw ProblemException.Usage($"{option.Name} has {bytes} bytes; allowed: {min} to {max}");

    private static DateTimeOffset Expiry(string text)
    {
        if (!DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day)
            || day == DateOnly.MaxValue)
        {
            throw ProblemException.Usage($"--until is '{text}'; allowed: a day such as 2030-12-31");
        }

        var today = DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime);
        return day >= today
            ? new DateTimeOffset(day.AddDays(1).ToDateTime(TimeOnly.MinValue), TimeSpan.Zero)
            : throw ProblemException.Usage(
                $"--until is '{text}', which is in the past; allowed: today, {today:yyyy-MM-dd}, or a later day");
    }
}
