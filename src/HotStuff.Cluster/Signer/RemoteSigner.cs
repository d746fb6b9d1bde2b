using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>
/// Signs through a signer process. While the signer is unavailable, calls block, except for query responses, which could exhaust the
/// threads. Rejected and abandoned requests return <see cref="Signature.None"/>. Thread-safe.
/// </summary>
internal sealed class RemoteSigner(SignerLink link, ReplicaId replica, ReplicaPublicKeys keys) : IEpochSigner, IDisposable
{
    public ReplicaId Replica => replica;

    public string Origin => $"{link.Address}";

    public SignerLink Link => link;

    /// <summary>Connects, retrying while the signer is unavailable. Reports each new reason to <paramref name="waiting"/>.</summary>
    /// <exception cref="ConfigurationProblemException">The signer belongs to another chain.</exception>
    public static async Task<RemoteSigner> OpenAsync(SignerAccess access, Action<string> waiting, CancellationToken cancellation)
    {
        string? reason = null;
        for (var pause = SignerLink.Pauses.First; ; pause = SignerLink.Pauses.After(pause))
        {
            try
            {
                // Connecting to a Unix socket blocks the thread.
                var session = await Task.Run(() => access.ConnectAsync(cancellation), cancellation).ConfigureAwait(false);
                var greeting = session.Greeting;
                if (greeting.Chain == access.Chain)
                    return new RemoteSigner(new SignerLink(access, session), greeting.Replica, greeting.Keys);
                session.Stream.Dispose();
                throw new ConfigurationProblemException(
                    $"the signer at {access.Address} signs for chain {greeting.Chain}; "
                    + $"allowed: {access.Chain}, the chain of the genesis file; compare the genesis files of both");
            }
            catch (SignerUnavailableException away)
            {
                if (away.Message != reason)
                    waiting($"waiting: {away.Message}");
                reason = away.Message;
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    public bool HasKeysOf(Validator validator) => keys.AreOf(validator);

    public IEpochSigner? Find(EpochConfiguration configuration, Validator validator, Epoch? last)
    {
        var wanted = ReplicaPublicKeys.Of(validator);
        return link.Ask(SignerFrameKind.Find, wanted.Name.Span, SignerFrame.Encode(last), isUrgent: true) is { Refusal: null }
            ? new RemoteSigner(link, replica, wanted)
            : null;
    }

    public Signature SignShare(ReadOnlySpan<byte> statement) => Ask(SignerFrameKind.SignShare, statement);

    public Signature Sign(ReadOnlySpan<byte> statement) => Ask(SignerFrameKind.Sign, statement);

    /// <summary>Closes the link, which the signers of all epochs share.</summary>
    public void Dispose() => link.Dispose();

    private Signature Ask(SignerFrameKind kind, ReadOnlySpan<byte> statement)
    {
        // Every valid statement fits in a frame.
        var answer = statement.Length > SignerFrame.MaxContent - ReplicaPublicKeys.NameSize
            ? new SignerAnswer(Signature.None, SigningRefusal.UnknownStatement)
            : link.Ask(kind, keys.Name.Span, statement, isUrgent: StatementKind.Of(statement) != StatementKind.Answer);
        if (answer?.Refusal is { } refusal)
            link.Refused?.Invoke(refusal);
        return answer?.Signature ?? Signature.None;
    }
}
