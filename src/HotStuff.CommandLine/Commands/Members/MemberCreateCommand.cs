using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff member create</c>: generates one owner's keys and its public member file.</summary>
internal sealed class MemberCreateCommand : HostCommand
{
    public const string AuthorityFile = "authority.key";

    private readonly Argument<string> _name = new("NAME") { Description = $"The owner's name: {ListedOwner.AllowedName}" };
    private readonly Option<string?> _host = NewOption.OptionalText(
        "--host", "The host name or address by which the other members and all clients reach your replica", "HOST");

    private readonly Option<bool> _authority = NewOption.Flag(
        "--authority", $"Also generates {AuthorityFile}, with which you grant rights to your own clients");

    private readonly Option<string> _signatures = NewOption.Choice(
        "--signatures",
        "The chain's signature scheme, which must be the same for all members",
        ChainOptions.Default.Signatures,
        [.. SignatureSuites.Names]);

    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    private readonly HsmOption _hsm = HsmOption.ForReplicas("your replica's keys, and by default the key of --authority,");
    private readonly HsmOption _authorityHsm = HsmOption.ForAuthority("the key of --authority", "--authority-hsm");
    private readonly Option<string> _out = NewOption.Text("--out", "The output directory", ".", "DIR");

    public MemberCreateCommand()
        : base("create", "Generates your private keys, and a public member file for the other owners.")
    {
        Arguments.Add(_name);
        _host.Required = true;
        Add(_host, _authority, _signatures, _basePort, _hsm.Option, _hsm.Adopted, _authorityHsm.Option, _authorityHsm.Adopted, _out);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff member create alpha --host alpha.example --authority"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var name = arguments.GetRequiredValue(_name);
        if (!ListedOwner.IsName(name))
            throw ProblemException.Usage($"NAME is '{name}'; allowed: {ListedOwner.AllowedName}");
        var address = AddressOf(arguments);
        var signatures = arguments.GetRequiredValue(_signatures);
        var (token, authorityToken) = TokensOf(arguments);
        if (token is not null)
            ReplicaKeys.RequireHsmSupport(SignatureSuites.Get(signatures));
        var directory = arguments.GetRequiredValue(_out);
        var memberFile = Path.Combine(directory, $"{name}.member.json");
        var keyFile = Path.Combine(directory, MemberKey.FileName);
        var authorityFile = arguments.GetValue(_authority) ? Path.Combine(directory, AuthorityFile) : null;
        if (new[] { keyFile, authorityFile, memberFile }.FirstOrDefault(Path.Exists) is { } existing)
            throw ProblemException.Usage($"{existing} exists and was not changed; --out DIR writes elsewhere");

        CommonOptions.MakeDirectory(_out.Name, directory);
        // Files are written last, so that the command can be repeated after a token has failed.
        var authorityKey = authorityFile is null ? null : StoredKey.Generate(authorityToken);
        using var authority = authorityKey is null ? null : new ClientKey(authorityKey.Open());
        var key = MemberKey.Create(name, signatures, address, authority, token);
        if (authorityKey is not null)
            ClientKey.Save(authorityFile!, authorityKey).Dispose();
        key.Save(keyFile);
        ConfigurationFile.Replace(memberFile, GenesisFile.ToBytes(key.Member.Encode()));

        Console.Out.WriteLine($"{keyFile}: private, the keys of your replica");
        if (authority is not null)
            Console.Out.WriteLine($"{authorityFile}: private, grants rights to your clients");
        Console.Out.WriteLine($"{memberFile}: public; send it to whoever assembles the genesis file, or drafts the epoch that admits you");
        return Task.FromResult(ExitCode.Ok);
    }

    private (HsmToken? Replica, HsmToken? Authority) TokensOf(ParseResult arguments)
    {
        Option[] ofAuthority = [_authorityHsm.Option, _authorityHsm.Adopted];
        if (!arguments.GetValue(_authority) && ofAuthority.FirstOrDefault(arguments.IsGiven) is { } given)
            throw ProblemException.Usage($"{given.Name} is only for {_authority.Name}");
        var replica = _hsm.Read(arguments);
        var authority = _authorityHsm.Read(arguments, replica?.Label);
        if (authority is { Adopted: [var key] }
            && replica?.Label == authority.Label && replica.Adopted.Contains(key, StringComparer.Ordinal))
        {
            throw ProblemException.Usage($"{_authorityHsm.Adopted.Name} is '{key}', a key of the replica; the authority needs its own");
        }

        return (replica, authority);
    }

    private ReplicaAddress AddressOf(ParseResult arguments)
    {
        var text = arguments.GetRequiredValue(_host)!;
        if (!HostNames.TryParse(text.ToLowerInvariant(), out var host, out var problem) || !Member.IsHost(host))
            throw ProblemException.Usage($"--host is '{text}'{(problem is null ? "" : $", {problem}")}; allowed: {Member.AllowedHost}");
        return new ReplicaAddress(host, (arguments.GetValue(_basePort) is { } port ? PortPlan.From(port) : PortPlan.Default).Of(0));
    }
}
