using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff client-key</c>: generates the key of a client or an authority.</summary>
internal sealed class ClientKeyCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The key file to create, readable only by you" };
    private readonly HsmOption _hsm = HsmOption.ForAuthority("an authority's key", "--hsm");

    public ClientKeyCommand()
        : base("client-key", "Generates a key for a client, or for an authority that grants rights to clients.")
    {
        Arguments.Add(_file);
        Add(_hsm.Option, _hsm.Adopted);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff client-key alice.key", "hotstuff client-key authority.key --hsm vault"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        if (PathNames.Problem(file) is { } problem)
            throw ProblemException.Usage($"FILE is '{file}', {problem}; allowed: a literal path");
        // Check first, so that no unused key stays in a token.
        ConfigurationFile.RequireNew(file);
        using var key = ClientKey.Save(file, StoredKey.Generate(_hsm.Read(arguments)));
        Console.Out.WriteLine($"{file}: private");
        Console.Out.WriteLine($"public key: {key}");
        return Task.FromResult(ExitCode.Ok);
    }
}
