using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>The options that name the key with which a command reads a backup from running nodes.</summary>
internal sealed class BackupKeyOptions
{
    private readonly Option<string?> _key = NewOption.OptionalText(
        "--key", "A replica's key file, which proves the right to read everything; with --dir, one of that cluster's", "FILE");

    private readonly Option<string?> _clientKey = NewOption.OptionalText(
        "--client-key", "A client key that a replica lists in hotstuff.backup-keys, instead of --key", "FILE");

    public void AddTo(Command command) => Array.ForEach<Option>([_key, _clientKey], command.Add);

    /// <summary>The caller disposes the secret.</summary>
    public async Task<(BackupKey Key, IDisposable Secret)> LoadAsync(
        ParseResult arguments, ClientOptions options, ClusterDirectory? local, CancellationToken cancellation)
    {
        var file = arguments.GetValue(_key);
        if (arguments.GetValue(_clientKey) is { } clientFile)
        {
            if (file is not null)
                throw ProblemException.Usage("--key cannot be combined with --client-key");
            var client = ClientKey.Load(clientFile, Pkcs11Hsm.Shared);
            return (new BackupKey(client.PublicKey, statement => client.Sign(statement)), client);
        }

        if (file is null && local is null)
            throw ProblemException.Usage("--key or --client-key is missing; a backup needs the right to read everything");
        // The signature scheme, which a key file depends on, may have changed since genesis.
        var status = await HotStuffClient.AskStatusAsync(options, includeDigest: false, CurrentReplicas.AnswerBound, false, cancellation);
        var epoch = BackupWriter.NewestEpochOf(options, status);
        file ??= epoch.Committee.Validators.Select(local!.KeyFile).FirstOrDefault(File.Exists)
            ?? throw ProblemException.Usage("--key or --client-key is missing, and --dir has no key file of a current replica");
        var replica = ReplicaKeyFile.Read(file, epoch, Pkcs11Hsm.Shared).CreateSigner();
        replica.CheckHsm();
        return (BackupKey.Of(replica), replica);
    }
}
