using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff renew</c>: renews all certificates and grants in the folder that <c>provision</c> wrote.</summary>
internal sealed class RenewCommand : HostCommand
{
    private readonly Argument<string> _folder = new("DIR") { Description = "The folder that hotstuff provision wrote" };
    private readonly Option<string?> _ca = NewOption.OptionalText(
        "--ca", "The private key of the certificate authority; by default DIR/operator/ca.key, or else ./ca.key", "FILE");
    private readonly Option<string?> _authority = NewOption.OptionalText(
        "--authority", "The key file that signs the grants; by default DIR/operator/authority.key, or else ./authority.key", "FILE");
    private readonly Option<string?> _replaces = NewOption.OptionalText(
        "--replaces", "The public key of your previous authority, to take over its grants", "KEY");
    private readonly Option<string?> _genesis = NewOption.OptionalText(
        "--genesis", "The genesis file of the chain; by default DIR/operator/genesis.json", "FILE");
    private readonly Option<int> _days = NewOption.Integer(
        "--days", "For how many days from now everything is valid", 365, 1, CertificateIssuer.MaxDays);

    public RenewCommand()
        : base("renew", "Renews all your certificates and grants. Their keys, names and rights stay the same.")
    {
        Arguments.Add(_folder);
        Add(_ca, _authority, _replaces, _genesis, _days);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff renew production",
        "hotstuff renew production --ca offline/ca.key --authority offline/authority.key",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var folder = arguments.GetRequiredValue(_folder);
        var replaced = arguments.GetValue(_replaces) is { } key ? PublicKeys.Read(_replaces.Name, key) : null;
        var files = Renewal.FilesIn(folder);
        if (files.Count == 0)
            throw ProblemException.Usage($"DIR is '{folder}'; allowed: a folder with certificates or grants, as provision writes it");

        var desk = Path.Combine(folder, Deployment.Operator);
        var genesis = Genesis.Load(arguments.GetValue(_genesis) ?? Path.Combine(desk, "genesis.json"));
        using var issuer = KeyFile(_ca, "ca.key") is { } ca ? CertificateIssuer.Load(ca) : null;
        using var authority = KeyFile(_authority, MemberCreateCommand.AuthorityFile) is { } file
            ? ClientKey.Load(file, Pkcs11Hsm.Shared)
            : null;
        var renewal = new Renewal(genesis, issuer, authority, replaced, arguments.GetValue(_days));
        if (files.Count(one => !TryRenew(renewal, one)) is var left and > 0)
            throw new ProblemException($"{left} of {files.Count} files were not renewed");
        Console.Out.WriteLine("copy the files to the machines that use them; nothing needs a restart");
        return Task.FromResult(ExitCode.Ok);

        string? KeyFile(Option<string?> option, string usual) =>
            arguments.GetValue(option) ?? Array.Find([Path.Combine(desk, usual), usual], File.Exists);
    }

    // One key that is missing must not keep the files of the other from being renewed.
    private static bool TryRenew(Renewal renewal, string file)
    {
        try
        {
            Console.Out.WriteLine($"{file}: {renewal.Renew(file)}");
            return true;
        }
        catch (Exception problem) when (problem is ProblemException or ConfigurationProblemException)
        {
            Console.Out.WriteLine($"{file}: NOT renewed: {problem.Message}");
            return false;
        }
    }
}
