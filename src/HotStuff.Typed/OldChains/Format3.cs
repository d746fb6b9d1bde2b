namespace HotStuff.Typed;

/// <summary>How typed format 3 differs from format 4.</summary>
internal class Format3Rules(MachineState state, StoredResponses responses) : Format4Rules(state, responses)
{
    public override bool StartsVersionInSteps => State.Context.BeginsVersionsInSteps;

    public override void CheckWrite(object? value, ReadOnlySpan<byte> json, StoredType type, bool hasInvalidText) =>
        State.Writes.Check(value, type, hasInvalidText);

    public override UnmigratedRows? SkippedRowsOf(int version) => null;

    protected override byte[] EncodeCaller(ClientGrant grant) => ChangeEncoding.EncodeCaller(grant, withOwnerName: false);
}

/// <summary>Format 3 stores the response of a named command under a shorter hash.</summary>
internal sealed class Format3Responses(MachineState state, IServiceRules rules) : StoredResponses(state, rules)
{
    public static byte[] ShortIdOf(in IdentifiedCommand command) =>
        Fingerprint.OfBytes([.. command.Envelope.Id, .. command.Requester.IdScope])[..16];

    protected override byte[] IdOf(in IdentifiedCommand command) => ShortIdOf(command);
}
