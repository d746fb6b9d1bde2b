using Akka.Actor;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using Kind = HotStuff.ClientProtocol.BackupRequest.Types.Kind;

namespace HotStuff.Cluster.Gateway;

/// <summary>Who may read backups from this replica, and the actor that serves them.</summary>
/// <param name="Keys">The public keys that are allowed at the moment, in lower-case hexadecimal digits. Called on any thread.</param>
/// <param name="OwnKeys">Those of them that belong to this replica's owner.</param>
/// <param name="Server">The <see cref="BackupServerActor"/>.</param>
internal sealed record BackupReaders(Func<IEnumerable<string>> Keys, Func<IEnumerable<string>> OwnKeys, IActorRef Server);

/// <summary>Authenticates one connection's reader of backups, and passes on its requests. Only the connection's reader calls it.</summary>
/// <remarks>
/// A grant is not enough: a state machine may hide data from every client, and any authority can grant itself the right to read.
/// </remarks>
internal sealed class BackupAccess(ClientListenerOptions options, BackupReaders readers, ClientOutbox outbox, ReadingCredit credit)
{
    private ByteString? _nonce;
    private string? _key;

    /// <summary>Null without a key that is allowed. This is checked for each request, because an epoch may remove the key.</summary>
    private ReplicaId? Reader => _key is not null && readers.Keys().ToList().IndexOf(_key) is >= 0 and var index
        ? new ReplicaId(-1 - index)
        : null;

    public void Handle(BackupRequest request)
    {
        credit.TakeQuery();
        switch (request.Kind)
        {
            case Kind.Challenge:
                _nonce = ConnectionStatements.NewNonce(options.Runtime);
                Reply(new BackupReply { Parts = { _nonce } });
                break;
            case Kind.Authenticate:
                _key = IsSigned(request.Subject, request.Argument) ? Convert.ToHexStringLower(request.Subject.Span) : null;
                Reply(new BackupReply { IsDenied = Reader is null });
                break;
            // Another member's backup must not silence the alert of this replica's owner.
            case Kind.Completed when !readers.OwnKeys().Contains(_key, StringComparer.Ordinal):
                Reply(new BackupReply { IsDenied = true });
                break;
            case var _ when Reader is { } reader:
                readers.Server.Tell(new ServeBackup(reader, request, Reply), ActorRefs.NoSender);
                break;
            default:
                Reply(new BackupReply { IsDenied = true });
                break;
        }
    }

    private bool IsSigned(ByteString key, ByteString signature) => _nonce is { } nonce && key.Length == BatchProof.KeySize
        && ConnectionStatements.ReadBackup(options.Committee.Chain, options.Replica, nonce) is var statement
        && Ed25519Keys.Verify(key.Span, statement, signature.Span);

    private void Reply(BackupReply reply)
    {
        outbox.TrySend(FrameType.BackupReply, reply);
        credit.ReleaseQuery();
    }
}
