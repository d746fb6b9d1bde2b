using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch approve</c>: signs the next epoch's file with replica keys.</summary>
internal sealed class EpochApproveCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "The key file of a replica in the current or the next epoch; can be repeated",
        HelpName = "FILE",
        Required = true
    };
    private readonly Option<string[]> _merge = new("--merge")
    {
        Description = "Merges the approvals from another operator's copy of the epoch file",
        HelpName = "FILE"
    };

    public EpochApproveCommand()
        : base("approve", "Approves the next epoch by signing it with replica keys. Compare its digest with the other operators first.")
    {
        Add(_file);
        Add(_keys);
        Add(_merge);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff epoch approve epoch-1.json --key replica-1.key",
        "hotstuff epoch approve next.json --key replica-1.key --merge from-alice/epoch-1.json"
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var next = NextEpoch.Load(file);
        foreach (var other in arguments.GetValue(_merge) ?? [])
            next = next.Merge(NextEpoch.Load(other));
        foreach (var key in arguments.GetRequiredValue(_keys))
        {
            var keys = ReplicaKeyFile.Read(key, next.Configuration);
            Renew(key, keys, next, file);
            using var signer = keys.CreateSigner();
            next = next.Approve(signer);
        }

        next.Save(file);
        var terms = next.Configuration;
        Console.Out.WriteLine(
            $"{file}: epoch {terms.Epoch.Number} with {string.Join(", ", terms.Committee.Members)}, digest {next.Digest}");
        Console.Out.WriteLine($"approved by {string.Join(", ", next.Approvers)}");
        if (next.MissingOfItsOwn is { } missing)
            Console.Out.WriteLine($"{missing}; the new keys must approve too");
        return Task.FromResult(ExitCode.Ok);
    }

    /// <summary>
    /// Completes the replica's key file for the next epoch with its new share. A replica must hold that share before it approves, because
    /// too many missing shares would halt the chain.
    /// </summary>
    private static void Renew(string key, ReplicaKeys keys, NextEpoch next, string file)
    {
        var epoch = next.Configuration;
        if (RenewedKeyFile.Complete(key, keys, epoch, RenewedKeyFile.ShareFileOf(file, keys.Replica)) is { } renewed)
            Console.Out.WriteLine(
                $"{renewed}: private, for {keys.Replica} only; its node switches to it when epoch {epoch.Epoch.Number} starts");
    }
}
