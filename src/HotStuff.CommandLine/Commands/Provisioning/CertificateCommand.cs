using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff certificate</c>: issues a TLS certificate for a node or an operator.</summary>
internal sealed class CertificateCommand : HostCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The node's host name or address, or the operator's name" };
    private readonly Option<string?> _ca = NewOption.OptionalText(
        "--ca", "The private key of the certificate authority; a new one is made when there is no such file", "FILE");

    private readonly Option<bool> _operator = NewOption.Flag("--operator", "For an operator, who gives commands to nodes");
    private readonly Option<int> _days = NewOption.Integer(
        "--days", "How many days the certificate is valid", 365, 1, CertificateIssuer.MaxDays);

    private readonly Option<string> _out = NewOption.Text("--out", "Where the files NAME.pem and NAME.key go", ".", "DIR");

    public CertificateCommand()
        : base("certificate", "Makes a certificate for a node, or for an operator.")
    {
        Arguments.Add(_name);
        _ca.Required = true;
        foreach (var option in (Option[])[_ca, _operator, _days, _out])
            Options.Add(option);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff certificate a.example --ca ca.key",
        "hotstuff certificate alice --operator --ca ca.key",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var (name, days) = (arguments.GetRequiredValue(_name), arguments.GetValue(_days));
        var forOperator = arguments.GetValue(_operator);
        if (!forOperator && !HostNames.TryParse(name, out name, out var problem))
        {
            throw ProblemException.Usage(
                $"NAME is '{name}'{(problem is null ? "" : $", {problem}")}; "
                + $"allowed is {HostNames.Allowed}, or with {_operator.Name} any name");
        }

        if (Path.GetFileName(name) != name)
            throw ProblemException.Usage($"NAME is '{name}'; allowed is a name that a file can have, because the files are called so");

        var directory = arguments.GetRequiredValue(_out);
        CommonOptions.MakeDirectory(_out.Name, directory);
        var path = Path.Combine(directory, name.Replace(':', '-'));
        if (new[] { $"{path}.pem", $"{path}.key" }.FirstOrDefault(File.Exists) is { } existing)
            throw ProblemException.Usage($"{existing} exists; {_out.Name} DIR writes elsewhere");

        using var issuer = Issuer(arguments.GetRequiredValue(_ca)!);
        (forOperator ? issuer.ForOperator(name, days) : issuer.ForNode(name, days)).Save(path);
        Console.Out.WriteLine($"{path}.pem, {path}.key: valid until {TimeProvider.System.GetUtcNow().AddDays(days):yyyy-MM-dd}");
        return Task.FromResult(ExitCode.Ok);
    }

    private static CertificateIssuer Issuer(string file)
    {
        if (File.Exists(file))
            return CertificateIssuer.Load(file);
        var issuer = CertificateIssuer.Create("operators");
        issuer.Save(file);
        var certificate = Path.ChangeExtension(file, "pem");
        TextFiles.Create(certificate, issuer.Certificate);
        Console.Out.WriteLine($"{file}: a new certificate authority, which trusts nobody yet: nodes and callers need {certificate}");
        return issuer;
    }
}
