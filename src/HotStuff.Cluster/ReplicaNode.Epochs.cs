using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <content>Operator actions for an epoch change.</content>
public sealed partial class ReplicaNode : IEpochNode
{
    private const string InventedSalvage =
        "its salvage has no valid certificate of this chain: create the file again with hotstuff epoch salvage";

    private static readonly TimeSpan LookAheadBound = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    string IEpochNode.KeyFile =>
        _signer is null && !ConfigurationFile.IsPipe(_settings.KeyFile) ? _settings.KeyFile : _settings.GenesisFile;

    /// <inheritdoc/>
    EpochNeighbours IEpochNode.Neighbours
    {
        get
        {
            var current = Configuration;
            var chain = _epochs.Known.Chain.UpTo(current.Epoch);
            var before = chain.Find(new Epoch(current.Epoch.Number - 1));
            return new EpochNeighbours(
                [.. before?.Committee.Members.Except(current.Committee.Members) ?? []],
                chain.End?.Statement.Height ?? Height.Genesis,
                _epochs.Known.Next);
        }
    }

    /// <inheritdoc/>
    (NextEpoch Approved, string? NewKeyFile) IEpochNode.Approve(NextEpoch next, string file)
    {
        var current = Configuration;
        if ((EpochRules.WhyNot(current, next.Configuration) ?? WhyNotKnown(next)) is { } problem)
            throw new ConfigurationProblemException($"{file}: {problem}");
        if (next.Configuration.Salvage is { From: var from }
            && _epochs.Known.VerifierOf(current.Epoch)!.Verify(new Unverified<QuorumCertificate>(from)).Value is null)
        {
            throw new ConfigurationProblemException($"{file}: {InventedSalvage}");
        }

        var described = next.Configuration.Find(Self);
        if (described is null && current.Find(Self) is null)
        {
            throw new ConfigurationProblemException(
                $"{file}: {Self} is not a validator of epoch {current.Epoch.Number} or of the next one, so its approval does not count");
        }

        if (_signer is not null)
        {
            throw new ConfigurationProblemException(
                $"{Self} uses a signer process, which does not approve epochs for a node: "
                + $"run 'hotstuff epoch approve {Path.GetFileName(file)} --key FILE' on the machine that has the key file");
        }

        // A validator approves only if it has its new key share. Too many missing shares would halt the chain.
        var renewed = described is not null && _epochs.Signer is IEpochSigner own && !own.HasKeysOf(described)
            ? RenewedKeyFile.Complete(_settings.KeyFile, next.Configuration, RenewedKeyFile.ShareFileOf(file, Self))
            : null;
        return (next.Approve(_epochs.Signer), renewed);
    }

    /// <inheritdoc/>
    Task<ChainStatus> IEpochNode.AskChainAsync(string file, CancellationToken cancellation) =>
        HotStuffClient.AskStatusAsync(ClientsOf(file), includeDigest: false, AnswerBound, cancellation: cancellation);

    /// <inheritdoc/>
    Task IEpochNode.AnnounceAsync(NextEpoch next, string file, CancellationToken cancellation) =>
        HotStuffClient.ProposeEpochAsync(ClientsOf(file), next.ToInvitation(Configuration), AnswerBound, cancellation);

    /// <inheritdoc/>
    Task<string?> IEpochNode.CheckNewKeysAsync(NextEpoch next, string file, CancellationToken cancellation) =>
        NewKeysCheck.AskAsync(ClientsOf(file), Configuration, next, AnswerBound, cancellation);

    /// <summary>An unavailable signer process is not asked, because the request would block.</summary>
    private string? MissingKeys(NextEpoch next) =>
        _signer?.Problem is not null || _epochs.FindsKeysOf(next.Configuration) ? null : NewKeysCheck.ProblemOf(Self);

    private static async Task<EpochChain?> AskEpochsAsync(NodeSettings settings, Genesis genesis, CancellationToken cancellation)
    {
        try
        {
            var options = new ClientOptions { Genesis = genesis, EpochFile = settings.NextEpochFile, Tls = settings.Tls };
            return (await HotStuffClient.AskStatusAsync(options, includeDigest: false, LookAheadBound, cancellation: cancellation)).Epochs;
        }
        catch (HotStuffClientException)
        {
            // Another chain may now use the addresses of former validators.
            return null;
        }
    }

    private ClientOptions ClientsOf(string file) => new() { Genesis = Genesis, EpochFile = file, Tls = _settings.Tls };

    /// <summary>Why this binary cannot take part in an epoch; null if it can.</summary>
    private string? WhyNotKnown(NextEpoch next) => next.Configuration.StateMachineVersion <= _epochs.LatestVersion
        ? null
        : $"the binary of {Self} supports the state machine's rules up to version {_epochs.LatestVersion}, "
            + $"not {next.Configuration.StateMachineVersion}: upgrade it first";
}
