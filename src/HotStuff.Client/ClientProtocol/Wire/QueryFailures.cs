namespace HotStuff.ClientProtocol;

/// <summary>The reasons that a failed query carries as its result. A client that does not know one sees a plain failure.</summary>
internal static class QueryFailures
{
    public static ReadOnlyMemory<byte> AnswerTooLarge { get; } = "answer too large"u8.ToArray();
}
