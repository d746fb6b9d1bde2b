using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff client-key</c>: generates the key of a client or an authority.</summary>
internal sealed class ClientKeyCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "Where the key is written; only you can read it" };

    public ClientKeyCommand()
        : base("client-key", "Makes a key: for a client that is to have rights, or for an authority that gives them.") =>
        Arguments.Add(_file);

    public override IReadOnlyList<string> Examples => ["hotstuff client-key alice.key"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        using var key = ClientKey.Create(file);
        Console.Out.WriteLine($"{file}: private");
        Console.Out.WriteLine($"public key: {key}");
        return Task.FromResult(ExitCode.Ok);
    }
}
