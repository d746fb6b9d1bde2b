using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff certificate</c>: issues a TLS certificate for a node or an operator.</summary>
internal sealed class CertificateCommand : HostCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The node's host name or address, or the operator's name" };
    private readonly Option<string?> _ca = NewOption.OptionalText("--ca", "The private key of the certificate authority", "FILE");
    private readonly Option<bool> _newCa = NewOption.Flag(
        "--new-ca", "Creates a new certificate authority first, and writes its key to the --ca file");
    private readonly Option<bool> _operator = NewOption.Flag(
        "--operator", "Issues a client certificate for an operator, instead of a node's certificate");
    private readonly Option<int> _days = NewOption.Integer(
        "--days", "How many days the certificate is valid", 365, 1, CertificateIssuer.MaxDays);

    private readonly Option<string> _out = NewOption.Text("--out", "The output directory for NAME.pem and NAME.key", ".", "DIR");

    public CertificateCommand()
        : base("certificate", "Issues a TLS certificate for a node or an operator.")
    {
        Arguments.Add(_name);
        _ca.Required = true;
        foreach (var option in (Option[])[_ca, _newCa, _operator, _days, _out])
            Options.Add(option);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff certificate a.example --ca ca.key --new-ca",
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
                + $"allowed: {HostNames.Allowed}, or with {_operator.Name} any name");
        }

        if (Path.GetFileName(name) != name)
            throw ProblemException.Usage($"NAME is '{name}'; it must be a valid file name, because the output files are named after it");

        var (authority, isNew) = (arguments.GetRequiredValue(_ca)!, arguments.GetValue(_newCa));
        CheckAuthority(authority, isNew);
        var directory = arguments.GetRequiredValue(_out);
        CommonOptions.MakeDirectory(_out.Name, directory);
        var path = Path.Combine(directory, name.Replace(':', '-'));
        if (new[] { $"{path}.pem", $"{path}.key" }.FirstOrDefault(File.Exists) is { } existing)
            throw ProblemException.Usage($"{existing} exists; {_out.Name} DIR writes elsewhere");

        using var issuer = isNew ? NewIssuer(authority) : CertificateIssuer.Load(authority);
        (forOperator ? issuer.ForOperator(name, days) : issuer.ForNode(name, days)).Save(path);
        Console.Out.WriteLine($"{path}.pem, {path}.key: valid until {TimeProvider.System.GetUtcNow().AddDays(days):yyyy-MM-dd}");
        return Task.FromResult(ExitCode.Ok);
    }

    /// <summary>
    /// Throws unless the certificate authority's key file exists, or a new authority was requested and overwrites none. A missing key file
    /// is usually kept offline or misspelt, and no node would trust a new authority created in its place.
    /// </summary>
    private void CheckAuthority(string file, bool isNew)
    {
        if (!isNew && !File.Exists(file))
            throw ProblemException.Usage(
                $"{file} is missing: copy the certificate authority's key there, or create a new authority with {_newCa.Name}");
        if (isNew && new[] { file, Path.ChangeExtension(file, "pem") }.FirstOrDefault(File.Exists) is { } existing)
            throw ProblemException.Usage($"{existing} exists, and {_newCa.Name} never overwrites a certificate authority");
    }

    private static CertificateIssuer NewIssuer(string file)
    {
        var issuer = CertificateIssuer.Create("operators");
        issuer.Save(file);
        var certificate = Path.ChangeExtension(file, "pem");
        TextFiles.Create(certificate, issuer.Certificate);
        Console.Out.WriteLine($"{file}: a new certificate authority, which nobody trusts yet: nodes and callers need {certificate}");
        return issuer;
    }
}
