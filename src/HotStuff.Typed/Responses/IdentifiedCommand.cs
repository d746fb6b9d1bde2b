namespace HotStuff.Typed;

/// <summary>A command, with what tells its retries from other commands.</summary>
internal readonly ref struct IdentifiedCommand(Envelope envelope, object? record, Requester requester, byte[] fingerprint)
{
    public Envelope Envelope { get; } = envelope;

    /// <summary>Null if the rules do not understand the command.</summary>
    public object? Record => record;

    public Requester Requester => requester;

    public byte[] Fingerprint => fingerprint;

    public bool IsNamed => Envelope.Kind == RequestKind.NamedCommand;
}
