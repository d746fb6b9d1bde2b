using System.CommandLine;
using HotStuff.Consensus;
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

    private readonly Option<string?> _directory = NewOption.OptionalText(
        "--dir", "Calls a replica of the local cluster in this directory, instead of HOST:PORT", "DIR");
    private readonly Option<int?> _replica = NewOption.OptionalInteger(
        "--replica",
        $"The replica of --dir to call, by default 0; without --dir, of {CommonOptions.DefaultDirectory}",
        0,
        EpochRules.MaxReplica);
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly Option<bool> _json = NewOption.Flag("--json", "Writes results as JSON");
    private readonly Option<string?> _tokenFile = NewOption.OptionalText(
        "--token-file", "The file with the token that the node requires; must be readable only by its owner", "FILE")
        .In(OptionGroup.Connection);
    private readonly Option<string?> _trust = NewOption.OptionalText(
        "--trust", "Connects with TLS, and trusts the certificate authorities in this file (PEM)", "FILE").In(OptionGroup.Connection);
    private readonly Option<string?> _certificate = NewOption.OptionalText(
        "--certificate", "Your client certificate, if the node requires one (PEM)", "FILE").In(OptionGroup.Connection);
    private readonly Option<string?> _certificateKey = NewOption.OptionalText(
        "--certificate-key", "The private key for --certificate (PEM); must be readable only by its owner", "FILE")
        .In(OptionGroup.Connection);

    public PbmCommand()
        : base("pbm", "Sends operator commands to a node, from the arguments, an interactive prompt or standard input.")
    {
        Arguments.Add(_words);
        Add(_directory, _replica, _yes, _json, _tokenFile, _trust, _certificate, _certificateKey);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff pbm",
        "hotstuff pbm help",
        "hotstuff pbm cluster show",
        "hotstuff pbm --dir ./local --replica 2 hotstuff status",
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
        var words = arguments.GetValue(_words) ?? [];
        var (host, port, command) = Read(words);
        (ReplicaId Replica, ChainId Chain)? expected = null;
        if (arguments.IsGiven(_directory) || arguments.IsGiven(_replica))
        {
            if (command.Count < words.Length)
                throw ProblemException.Usage($"{words[0]} cannot be combined with --dir or --replica: each of them selects the node");
            var (validator, chain) = FindReplica(arguments);
            port = validator.Address.Ports.Command;
            expected = (validator.Replica, chain);
        }

        using var security = Security(arguments);
        if (security?.Problem() is { } problematic)
            await Console.Error.WriteLineAsync($"hotstuff: {problematic}");
        var endpoint = new CommandEndpoint(host, port, arguments.GetValue(_tokenFile) is { } file ? TokenFile.Load(file) : null, security);
        await using var session = new OperatorSession(endpoint, Console.Out, arguments.GetValue(_json))
        {
            Expected = expected,
            Asks = Confirmation.IsPossible && !arguments.GetValue(_yes),
        };
        try
        {
            if (command.Count == 0)
            {
                return Console.IsInputRedirected
                    ? await OperatorPrompt.ReadAsync(session, Console.In, cancellationToken)
                    : await OperatorPrompt.AskAsync(session, cancellationToken);
            }

            if (session.NeedsConfirmation(command))
            {
                using var keyboard = new Keyboard();
                command = await session.ConfirmAsync(command, keyboard, cancellationToken);
            }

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

    private (Validator Validator, ChainId Chain) FindReplica(ParseResult arguments)
    {
        var directory = new ClusterDirectory(arguments.GetValue(_directory) ?? CommonOptions.DefaultDirectory);
        var replica = new ReplicaId(arguments.GetValue(_replica) ?? 0);
        var epoch = EpochConfiguration.Of(directory.LoadGenesis());
        if (epoch.Find(replica) is null && File.Exists(directory.EpochFile(replica)))
            epoch = NextEpoch.Load(directory.EpochFile(replica)).Configuration;
        return epoch.FindNode(replica) is { } validator
            ? (validator, epoch.ChainId)
            : throw ProblemException.Usage(
                $"{_replica.Name} is '{replica.Index}'; allowed: 0 to {epoch.Validators.Length - 1}, or HOST:PORT for a later replica");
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
