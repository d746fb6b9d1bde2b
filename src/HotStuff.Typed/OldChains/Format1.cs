namespace HotStuff.Typed;

/// <summary>How typed format 1 differs from format 2.</summary>
internal sealed class Format1Rules(MachineState state, StoredResponses responses) : Format2Rules(state, responses)
{
    public override JsonText Text => JsonText.Escaped;

    public override int MaxOrderedReadBytes => int.MaxValue;

    public override bool IsVersionStartAChange => false;

    public override void CheckKey(string table, ReadOnlySpan<byte> key)
    {
        // The store rejects a long key, so the response is Failed.
    }

    // Clients would take the detail for a part of the code.
    public override byte[] Refused(string code, string? detail) => base.Refused(code, detail: null);

    public override byte[] EncodeChange(ChangeEncoding encoding, ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer) =>
        ChangeEncoding.InFormat1(State.Context.Height, State.Clock.Time, call, answer);

    public override void MakeRoomInFeed(ReadOnlySpan<byte> change, ChangeCause cause)
    {
        // The feed has a fixed size.
    }
}

/// <summary>Format 1 stores every response, without a limit, and recognizes a retry by its bytes.</summary>
internal sealed class Format1Responses(MachineState state, IServiceRules rules) : StoredResponses(state, rules)
{
    public override IReadOnlyList<ResponsePool> Pools => [];

    public override IdentifiedCommand Identify(Envelope command, ParsedRequest? request) =>
        new(command, request?.Record, requester: default, Fingerprint.InFormat1(command.Body));

    public override byte[]? Find(in IdentifiedCommand command) => Legacy.FindFormat1(command.Envelope, command.Fingerprint);

    // The response lacks the chain's time.
    public override byte[]? CheckDeadline(in Envelope command) => base.CheckDeadline(command)?[..1];

    public override bool HasRoomFor(in IdentifiedCommand command) => true;

    public override bool TryAdd(in IdentifiedCommand command, byte[] answer, bool hasChangedState)
    {
        Legacy.AddFormat1(command, answer);
        return true;
    }

    public override void ForgetOld() => Legacy.ForgetOld();
}
