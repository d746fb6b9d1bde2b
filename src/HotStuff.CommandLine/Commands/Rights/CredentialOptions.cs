using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Client credential options for chains with authorities.</summary>
internal sealed class CredentialOptions
{
    private readonly Option<string?> _key = NewOption.OptionalText(
        "--client-key", "The client's key file, for a chain that has authorities", "FILE").In(OptionGroup.Connection);

    private readonly Option<string?> _grant = NewOption.OptionalText(
        "--grant", "The file that hotstuff grant wrote for the client's key", "FILE").In(OptionGroup.Connection);

    public IReadOnlyList<Option> All => [_key, _grant];

    /// <summary>A command that finds its chain in a folder also uses the client of that folder.</summary>
    /// <exception cref="ProblemException">Only one option is given, or the chain has no authorities.</exception>
    public ClientOptions Read(CurrentReplicas replicas, ParseResult arguments)
    {
        var client = replicas.Read(arguments);
        var folder = client.Genesis.Limits.Authorities is null ? null : replicas.LocalCluster(arguments);
        if ((Files(arguments) ?? ClientOf(folder)) is not { } files)
            return client;
        _ = AuthoritiesOf(client.Genesis);
        var credentials = files.Load();
        // An expired grant gets its one line from the replicas.
        if (credentials.Grant.Expiry > TimeProvider.System.GetUtcNow() && credentials.File.Problem() is { } problem)
            Console.Error.WriteLine($"hotstuff: warning: {problem}");
        return client with { Credentials = credentials };
    }

    /// <summary>The authorities of the last known epoch.</summary>
    public static ClientAuthorities AuthoritiesOf(Genesis genesis) => EpochMemory.KnownTo(genesis).Latest.Limits.Authorities
        ?? throw new ProblemException($"clients of {genesis.Chain} need no grant: the chain was created without authorities");

    public CredentialFiles? Files(ParseResult arguments) => (arguments.GetValue(_key), arguments.GetValue(_grant)) switch
    {
        (null, null) => null,
        ({ } key, { } grant) => new CredentialFiles(key, grant),
        (null, _) => throw ProblemException.Usage($"{_key.Name} is missing; {_grant.Name} needs the key for which it was issued"),
        _ => throw ProblemException.Usage($"{_grant.Name} is missing; {_key.Name} gives no rights without it"),
    };

    private static CredentialFiles? ClientOf(ClusterDirectory? folder) =>
        folder?.Find($"{Deployment.FirstClient}.key") is { } key && folder.Find($"{Deployment.FirstClient}.grant") is { } grant
            ? new CredentialFiles(key, grant)
            : null;
}

/// <summary>Paths of a client's key and grant.</summary>
internal sealed record CredentialFiles(string Key, string Grant)
{
    public ClientCredentials Load() => ClientCredentials.Load(Key, Grant);
}
