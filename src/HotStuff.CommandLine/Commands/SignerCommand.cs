using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Signer;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff signer</c>: holds a replica's keys in a separate process.</summary>
internal sealed class SignerCommand : HostCommand
{
    private readonly Option<string> _genesis = NewOption.Text("--genesis", "The genesis file", "genesis.json", "FILE");
    private readonly Option<string> _key = NewOption.Text("--key", "The replica's private key file", "replica.key", "FILE");
    private readonly Option<string> _record = NewOption.Text(
        "--record", "The directory in which the signer records what it has signed", "signer", "DIR");
    private readonly Option<string> _listen = NewOption.Text(
        "--listen", $"The address on which to listen for the node ({SignerAddress.Allowed})", "unix:signer.sock", "ADDRESS");

    private readonly Option<string?> _tokenFile = NewOption.OptionalText(
        "--token-file",
        "The file with the token that the node must present, readable only by its owner. On 127.0.0.1 the signer creates one by default",
        "FILE");

    private readonly Option<bool> _parentPipe = NewOption.Flag("--parent-pipe", "Exits when standard input is closed");

    public SignerCommand()
        : base(
            "signer", "Holds a replica's keys and signs for its node, but never signs conflicting messages. Runs until SIGTERM or Ctrl-C.")
    {
        Add(_genesis, _key, _record, _listen, _tokenFile, _parentPipe);
        // A hidden option, used by the commands that start replicas.
        _parentPipe.Hidden = true;
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff signer --genesis genesis.json --key replica-0.key --record ./signer-0 --listen unix:signer-0.sock",
        "hotstuff signer --genesis genesis.json --key replica-0.key --record ./signer-0 --listen 10.0.0.7:7053 --token-file signer.token",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (arguments.GetValue(_parentPipe))
            ParentPipe.Watch(stop);
        var address = AddressOf(arguments.GetRequiredValue(_listen));
        await using var log = NodeLog.Create(new LogControl("info"), "signer", new LogFileSettings());
        using var hsm = new Pkcs11Hsm(isUnattended: true);
        using var server = SignerServer.Start(
            new SignerOptions(
                Genesis.Load(arguments.GetRequiredValue(_genesis)),
                arguments.GetRequiredValue(_key),
                arguments.GetRequiredValue(_record),
                address,
                arguments.GetValue(_tokenFile),
                hsm),
            line => log.Warning("{Line:l}", line),
            line => log.Information("{Line:l}", line));
        var (owner, pid) = ($"{server.Replica}", Environment.ProcessId);
        if (server.CanSign)
            log.Information("ready: signs for {Owner:l} at {Address:l}, pid {Pid}", owner, $"{address}", pid);
        else
            log.Information("waiting for the PKCS#11 token of {Owner:l}, at {Address:l}, pid {Pid}", owner, $"{address}", pid);
        if (string.Join(", ", server.LocalEndPoints) is { Length: > 0 } bound && bound != $"{address}")
            log.Information("listening for the node on {Addresses:l}", bound);
        await Task.WhenAny(server.WhenFailed, Task.Delay(Timeout.Infinite, stop.Token));
        if (server.WhenFailed.Exception is { InnerException: { } problem })
            throw new ProblemException($"the signing record cannot be written, so the signer cannot sign: {problem.Message}");
        log.Information("{Line:l}", Interruption.StopLine);
        return ExitCode.Ok;
    }

    private static SignerAddress AddressOf(string text) => SignerAddress.TryParse(text, out var problem)
        ?? throw ProblemException.Usage(
            $"--listen is '{text}'{(problem is null ? "" : $", {problem}")}; allowed: {SignerAddress.Allowed}");
}
