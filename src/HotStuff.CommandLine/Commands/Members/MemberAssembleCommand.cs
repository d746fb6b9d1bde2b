using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff member assemble</c>: writes a genesis file from member files. It needs no secret and no trust.</summary>
internal sealed class MemberAssembleCommand : HostCommand
{
    private readonly Argument<string[]> _files = new("FILE")
    {
        Description = "The member files of all owners",
        Arity = new ArgumentArity(1, Committee.MaxSize),
    };

    private readonly Option<string?> _chain = NewOption.OptionalText("--chain", "The chain's name", "NAME");
    private readonly Option<bool> _open = NewOption.Flag(
        "--open", "Creates a chain without authorities, so every client has all rights; this cannot be changed later");

    private readonly NewChainOptions _terms = new();
    private readonly Option<string> _out = NewOption.Text("--out", "The output file, which must not exist yet", "genesis.json", "FILE");

    public MemberAssembleCommand()
        : base("assemble", "Writes a genesis file from member files. The chain gets the members' authorities, and any in --authorities.")
    {
        Arguments.Add(_files);
        _chain.Required = true;
        Add([_chain, _open, _out, _terms.Protocol, _terms.Leaders, _terms.Program, _terms.Version, .. _terms.Limits.All]);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff member assemble alpha.member.json beta.member.json gamma.member.json delta.member.json --chain shop --program Shop.dll",
        "hotstuff member assemble alpha.member.json beta.member.json gamma.member.json delta.member.json --chain shared --machine kv",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_out);
        if (Path.Exists(file))
            throw ProblemException.Usage($"{file} exists and was not changed; --out FILE writes elsewhere");
        Member[] members = [.. arguments.GetRequiredValue(_files).Select(Member.Load)];
        if (members.FirstOrDefault(member => member.Signatures != members[0].Signatures) is { } other)
        {
            throw ProblemException.Usage(
                $"{members[0].Name} has keys for {members[0].Signatures}, and {other.Name} for {other.Signatures}; "
                + "all members must create their files with the same --signatures");
        }

        var terms = await _terms.ReadAsync(arguments, arguments.GetValue(_terms.Program), cancellationToken);
        if (terms.Limits.StateMachine is null)
            throw ProblemException.Usage("--program is missing; pass the path of your service's program, or --machine with kv or events");
        var limits = _terms.Limits.WithQuotas(arguments, WithAuthorities(arguments, terms.Limits, members));
        var offer = ChainOffer.Assemble(
            file, members, arguments.GetRequiredValue(_chain)!, terms.Protocol, terms.Election, limits, terms.StateMachineVersion);
        ConfigurationFile.Replace(file, offer.ToBytes());

        Console.Out.WriteLine($"{file}: public; chain {offer.Terms.Chain} of {string.Join(", ", offer.Founders.Select(one => one.Name))}");
        Console.Out.WriteLine(KeygenCommand.Resilience(Committee.Of(terms.Protocol, members.Length)));
        var ceremony = offer.NeedsCeremony ? " --exchange DIR --wait 600s" : "";
        Console.Out.WriteLine($"next, for each member:\n  hotstuff member check {Shell.Word(Path.GetFileName(file))}{ceremony}");
        return ExitCode.Ok;
    }

    private ProtocolLimits WithAuthorities(ParseResult arguments, ProtocolLimits limits, Member[] members)
    {
        string[] keys = [.. members.Select(member => member.Authority).OfType<string>(), .. limits.Authorities?.Keys ?? []];
        return (keys.Length, arguments.GetValue(_open)) switch
        {
            (0, true) => limits,
            (0, false) => throw ProblemException.Usage(
                "no member has an authority; create the member files with --authority, or add --open to give every client all rights"),
            (_, true) => throw ProblemException.Usage("--open creates a chain without authorities, but a member or --authorities has one"),
            _ => limits with { Authorities = PublicKeys.ReadAuthorities("the chain's list of authorities", string.Join(',', keys)) },
        };
    }
}
