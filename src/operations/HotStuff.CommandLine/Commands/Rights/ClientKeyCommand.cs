using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff client-key</c>: generates the key of a client or an authority.</summary>
internal sealed class ClientKeyCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The key file to create, readable only by you" };

    public ClientKeyCommand()
        : base("client-key", "Generates a key for a client, or for an authority that grants rights to clients.") =>
        Arguments.Add(_file);

    public override IReadOnlyList<string> Examples => ["hotstuff client-key alice.key"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        if (PathNames.Problem(file) is { } problem)
            throw ProblemException.Usage($"FILE is '{file}', {problem}; allowed: a literal path");
        using var key = ClientKey.Create(file);
        Console.Out.WriteLine($"{file}: private");
        Console.Out.WriteLine($"public key: {key}");
        return Task.FromResult(ExitCode.Ok);
    }
}
