using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff pbm</c>: operator commands for one node.</summary>
internal sealed class PbmCommand : HostCommand
{
    private const string DefaultHost = "127.0.0.1";
    private const string OwnTokenVariable = "HOTSTUFF__COMMANDS__TOKEN_FILE";
    private const int MaxAddressBytes = 1024;

    // A variadic argument captures unknown options, so the operator command's options pass through.
    private readonly Argument<string[]> _words = new("command")
    {
        Arity = ArgumentArity.ZeroOrMore,
        HelpName = "[HOST:PORT] [COMMAND...]",
        Description = $"The node's address (default: that of the current folder, or {DefaultHost}:{PortPlan.Default.Of(0).Command}) "
            + "and the operator command. Without a command, opens a prompt. 'help' lists the commands",
    };

    private readonly Option<string?> _directory = NewOption.OptionalText(
        "--dir", "Takes the address and credentials from this local cluster or operator's folder, instead of HOST:PORT", "DIR");
    private readonly Option<int?> _replica = NewOption.OptionalInteger(
        "--replica",
        $"The replica of --dir to call, by default 0; without --dir, of {CommonOptions.DefaultDirectory} or the current folder",
        0,
        EpochRules.MaxReplica);
    private readonly Option<bool> _leader = NewOption.Flag("--leader", "Calls the current leader, instead of a given --replica");
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly Option<bool> _json = NewOption.Flag("--json", "Writes results as JSON");
    private readonly Option<string?> _tokenFile = NewOption.OptionalText(
        "--token-file",
        "The node's token, in a file that only its owner can read. A token that a node on this machine has generated is found without it",
        "FILE").In(OptionGroup.Connection);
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
        Add(_directory, _replica, _leader, _yes, _json, _tokenFile, _trust, _certificate, _certificateKey);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff pbm",
        "hotstuff pbm help",
        "hotstuff pbm cluster show",
        "hotstuff pbm --dir ./local --replica 2 hotstuff status",
        "hotstuff pbm --leader hotstuff kill",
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
        var (hasAddress, callsLeader) = (command.Count < words.Length, arguments.GetValue(_leader));
        var isChosen = arguments.IsGiven(_directory) || arguments.IsGiven(_replica) || callsLeader;
        if (hasAddress && isChosen)
            throw ProblemException.Usage($"{words[0]} cannot be combined with --dir, --replica or --leader: each of them selects the node");
        if (callsLeader && arguments.IsGiven(_replica))
            throw ProblemException.Usage("--leader cannot be combined with --replica: each of them selects the node");
        var folder = new ClusterDirectory(CommonOptions.WorkingDirectory);
        if (isChosen || (folder.HasCluster && !hasAddress))
            folder = new ClusterDirectory(arguments.GetValue(_directory) ?? CommonOptions.FindDirectory());
        var tls = TlsFilesIn(folder);
        (ReplicaId? Replica, ChainId Chain)? expected = null;
        if (hasAddress)
        {
            // Any other node, such as that of a local trial, does not know these certificates.
            tls = tls is not null && Knows(folder, host, port) ? tls : null;
        }
        else if (!arguments.IsGiven(_replica) && !callsLeader && OwnNodeIn(folder) is { } own)
        {
            (host, port) = own;
        }
        else if (isChosen || folder.HasCluster)
        {
            var (validator, chain) = callsLeader
                ? await CurrentLeader.FindAsync(folder.LoadGenesis(), cancellationToken)
                : FindReplica(folder, new ReplicaId(arguments.GetValue(_replica) ?? 0));
            // Without TLS, neither a token nor a command leaves this machine unless the operator has named the host.
            var isLocal = tls is null && folder.FindToken(validator.Address.Host) is null;
            (host, port) = (isLocal ? DefaultHost : validator.Address.Host, validator.Address.Ports.Command);
            // Replicas on different machines share their ports, so the local one need not be r0.
            expected = (isChosen ? validator.Replica : null, chain);
        }

        using var security = Security(arguments) ?? (tls is null ? null : CommandSecurity.Load(tls.Certificate, tls.Key, tls.Trust));
        // The tokens of a folder with TLS files are never sent in clear text, even to a mistyped port.
        var found = security is null && TlsFilesIn(folder) is not null ? null : folder.FindToken(host);
        var tokenFile = arguments.GetValue(_tokenFile) ?? found ?? (host is DefaultHost or "localhost" or "::1" ? OwnTokenFile() : null);
        var endpoint = new CommandEndpoint(host, port, tokenFile is null ? null : TokenFile.Load(tokenFile), security);
        return await CallAsync(arguments, endpoint, expected, command, cancellationToken);
    }

    private async Task<int> CallAsync(
        ParseResult arguments,
        CommandEndpoint endpoint,
        (ReplicaId? Replica, ChainId Chain)? expected,
        IReadOnlyList<string> command,
        CancellationToken cancellationToken)
    {
        if (endpoint.Security?.Problem() is { } problematic)
            await Console.Error.WriteLineAsync($"hotstuff: {problematic}", cancellationToken);
        await using var session = new OperatorSession(endpoint, Console.Out, arguments.GetValue(_json))
        {
            Expected = expected,
            Asks = !arguments.GetValue(_yes),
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

    /// <summary>In a node's container, this process shares the node's environment.</summary>
    private static string? OwnTokenFile() => Environment.GetEnvironmentVariable(OwnTokenVariable) is { Length: > 0 } file ? file : null;

    private static TlsFiles? TlsFilesIn(ClusterDirectory folder) =>
        folder.Find("ca.pem") is { } trust && folder.Find($"{Deployment.Operator}.pem") is { } certificate
        && folder.Find($"{Deployment.Operator}.key") is { } key
            ? new TlsFiles(trust, certificate, key)
            : null;

    private static (string Host, int Port)? OwnNodeIn(ClusterDirectory folder)
    {
        if (!File.Exists(folder.NodeAddressFile))
            return null;
        var text = ConfigurationFile.ReadText(folder.NodeAddressFile, MaxAddressBytes).Trim();
        return HostNames.TryParseEndPoint(text, out var host, out var port, out _)
            ? (host, port)
            : throw ProblemException.Usage($"{folder.NodeAddressFile} has '{Printable.Of(text)}'; allowed: HOST:PORT");
    }

    private static bool Knows(ClusterDirectory folder, string host, int port) => OwnNodeIn(folder) == (host, port)
        || (folder.HasCluster && folder.LoadGenesis() is var genesis && EpochMemory.KnownTo(genesis).Latest.Terms.Nodes
            .Select(node => genesis.Moves.Apply(node).Address).Any(address => address.Host == host && address.Ports.Command == port));

    private (Validator Validator, ChainId Chain) FindReplica(ClusterDirectory directory, ReplicaId replica)
    {
        var genesis = directory.LoadGenesis();
        var latest = EpochMemory.KnownTo(genesis).Latest;
        var epoch = latest.FindNode(replica) is null ? EpochConfiguration.Of(genesis) : latest;
        if (epoch.Find(replica) is null && File.Exists(directory.EpochFile(replica)))
            epoch = NextEpoch.Load(directory.EpochFile(replica)).Configuration;
        return epoch.FindNode(replica) is { } validator
            ? (genesis.Moves.Apply(validator), epoch.ChainId)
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

    private sealed record TlsFiles(string Trust, string Certificate, string Key);
}
