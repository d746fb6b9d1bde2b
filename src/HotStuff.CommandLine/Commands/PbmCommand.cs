using System.CommandLine;
using HotStuff.Crypto;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff pbm</c>: operator commands for one node.</summary>
internal sealed class PbmCommand : HostCommand
{
    private const string DefaultHost = "127.0.0.1";

    // A variadic argument captures unknown options, so the operator command's options pass through.
    private readonly Argument<string[]> _words = new("command")
    {
        Arity = ArgumentArity.ZeroOrMore,
        HelpName = "[HOST:PORT] [COMMAND...]",
        Description = $"The node's address (default: {DefaultHost}:{PortPlan.Default.Of(0).Command}) and the operator command. "
            + "Without a command, opens a prompt. 'help' lists the commands",
    };

    private readonly Option<bool> _json = NewOption.Flag("--json", "Writes results as JSON");
    private readonly Option<string?> _tokenFile = NewOption.OptionalText(
        "--token-file", "The file with the token that the node requires; must be readable only by its owner", "FILE");
    private readonly Option<string?> _trust = NewOption.OptionalText(
        "--trust", "Connects with TLS, and trusts the certificate authorities in this file (PEM)", "FILE");
    private readonly Option<string?> _certificate = NewOption.OptionalText(
        "--certificate", "Your client certificate, if the node requires one (PEM)", "FILE");
    private readonly Option<string?> _certificateKey = NewOption.OptionalText(
        "--certificate-key", "The private key for --certificate (PEM); must be readable only by its owner", "FILE");

    public PbmCommand()
        : base("pbm", "Sends operator commands to a node, from the arguments, an interactive prompt or standard input.")
    {
        Arguments.Add(_words);
        Add(_json, _tokenFile, _trust, _certificate, _certificateKey);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff pbm",
        "hotstuff pbm help",
        "hotstuff pbm cluster show",
        "hotstuff pbm 127.0.0.1:9112 hotstuff blocks -n 5 --json",
        "hotstuff pbm cluster leave -a 127.0.0.1:4055",
    ];

    internal static (string Host, int Port, IReadOnlyList<string> Command) Read(string[] words)
    {
        if (words is not [var first, .. var command] || !first.Contains(':', StringComparison.Ordinal))
            return (DefaultHost, PortPlan.Default.Of(0).Command, words);
        return HostNames.TryParseEndPoint(first, out var host, out var port, out var problem)
            ? (host, port, command)
            : throw ProblemException.Usage(
                $"the node is '{first}'{(problem is null ? "" : $", {problem}")}; allowed: HOST:PORT, PORT from 1 to 65535");
    }

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var (host, port, command) = Read(arguments.GetValue(_words) ?? []);
        using var security = Security(arguments);
        if (security?.Problem() is { } problematic)
            await Console.Error.WriteLineAsync($"hotstuff: {problematic}");
        var endpoint = new CommandEndpoint(host, port, arguments.GetValue(_tokenFile) is { } file ? TokenFile.Load(file) : null, security);
        var asJson = arguments.GetValue(_json);
        try
        {
            if (command.Count == 0)
            {
                return Console.IsInputRedirected
                    ? await OperatorPrompt.ReadAsync(endpoint, asJson, Console.In, cancellationToken)
                    : await OperatorPrompt.AskAsync(endpoint, asJson, cancellationToken);
            }

            await using var session = new OperatorSession(endpoint, Console.Out, asJson);
            await session.RunAsync(command, cancellationToken);
            return ExitCode.Ok;
        }
        catch (CommandProblemException problem)
        {
            throw new ProblemException(problem.Message, problem.IsUsage ? ExitCode.BadUsage : ExitCode.Failed);
        }
        catch (CommandConnectionException problem)
        {
            throw ProblemException.Usage(problem.Message);
        }
    }

    private CommandSecurity? Security(ParseResult arguments)
    {
        var (trust, certificate, key) = (arguments.GetValue(_trust), arguments.GetValue(_certificate), arguments.GetValue(_certificateKey));
        if (certificate is null != key is null)
            throw ProblemException.Usage($"{_certificate.Name} and {_certificateKey.Name} must be used together; one of them is missing");
        if (certificate is not null && trust is null)
            throw ProblemException.Usage(
                $"{_certificate.Name} needs {_trust.Name}: "
                + "a client certificate is sent only over TLS, which also verifies the node's certificate");
        return trust is null ? null : CommandSecurity.Load(certificate, key, trust);
    }
}
