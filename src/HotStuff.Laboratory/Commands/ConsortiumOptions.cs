using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The options with which <c>up</c> founds a chain for a user's program.</summary>
internal sealed class ConsortiumOptions(ClusterOptions cluster)
{
    public Option<string?> Program { get; } = NewOption.OptionalText(
        "--program", "Runs your own program, a .dll or executable, once for each owner, instead of a built-in state machine", "PATH");

    public Option<string> Owners { get; } = NewOption.Text(
        "--owners", "With --program: the names of the owners, each of whom gets a replica", "alpha,beta,gamma,delta", "NAME,NAME");

    public Option<bool> PlainHttp { get; } = NewOption.Flag(
        "--plain-http", "With --program: serves the live pages and metrics without TLS, so that a browser opens them");

    public string[] ReadOwners(ParseResult arguments)
    {
        var names = arguments.GetRequiredValue(Owners).Split(',', StringSplitOptions.TrimEntries);
        if (Array.Find(names, name => !ListedOwner.IsName(name)) is { } invalid)
            throw ProblemException.Usage($"{Owners.Name} has '{invalid}'; allowed: {ListedOwner.AllowedName}");
        if (names.CountBy(name => name, StringComparer.Ordinal).FirstOrDefault(name => name.Value > 1) is { Key: { } twice })
            throw ProblemException.Usage($"{Owners.Name} has '{twice}' twice; allowed: different names");
        return names;
    }

    public Task FoundAsync(ClusterDirectory directory, ParseResult arguments, CancellationToken cancellationToken)
    {
        var (names, spec) = (ReadOwners(arguments), cluster.Read(arguments));
        var allowed = names.Length > LocalFounding.MaxOwners
            ? $"at most {LocalFounding.MaxOwners}"
            : GenesisRules.AllowedInsteadOf(spec.Protocol, names.Length);
        if (allowed is not null)
            throw ProblemException.Usage($"{Owners.Name} has {names.Length} names; allowed: {allowed}");
        if (spec.Signatures == CeremonyTerms.Signatures)
            throw ProblemException.Usage($"--signatures is '{spec.Signatures}', for which owners need a key ceremony; choose bls-multi");

        var program = new ServiceProgram(arguments.GetRequiredValue(Program)!);
        CommonOptions.MakeDirectory("--dir", directory.Root);
        var founding = new LocalFounding(program, spec) { IsPlainHttp = arguments.GetValue(PlainHttp) };
        return founding.FoundAsync(directory, names, cancellationToken);
    }
}
