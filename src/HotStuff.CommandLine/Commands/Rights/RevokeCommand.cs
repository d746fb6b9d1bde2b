using System.CommandLine;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff revoke</c>: revokes the rights of a client, at the same height on all replicas.</summary>
internal sealed class RevokeCommand : HostCommand
{
    private readonly Argument<string> _client = new("KEY") { Description = "The client's public key, or its grant file" };
    private readonly CredentialOptions _credentials = new();
    private readonly CurrentReplicas _replicas = new();

    public RevokeCommand()
        : base("revoke", "Permanently revokes the rights that your authority gave a client's key. Requires the administer right.")
    {
        Arguments.Add(_client);
        Add(_credentials.All);
        _replicas.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff revoke alice.grant --client-key admin.key --grant admin.grant"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var given = arguments.GetRequiredValue(_client);
        var grant = File.Exists(given) ? GrantFile.Load(given) : null;
        var key = grant?.ClientKey.ToArray() ?? PublicKeys.Read("KEY", given);
        var options = _credentials.Read(_replicas, arguments);
        if (options.Credentials is null)
            throw ProblemException.Usage("--client-key and --grant are missing; revoke needs a grant with the administer right");
        await using var client = await HotStuffClient.ConnectAsync(options, cancellationToken);
        var owner = options.Credentials.Grant.Owner;
        if (client.HasSeparateAuthorities && grant is not null && grant.Owner != owner)
        {
            throw new ProblemException(
                $"{given} is a grant of the authority {grant.Owner}, and only its administrators can revoke it; yours is {owner}");
        }

        await client.SubmitAsync(RightsCommand.Revoke(key), cancellationToken);
        var extent = client.HasSeparateAuthorities ? $" from the authority {owner}" : "";
        Console.Out.WriteLine($"{Convert.ToHexStringLower(key)} has no rights any more{extent}");
        return ExitCode.Ok;
    }
}
