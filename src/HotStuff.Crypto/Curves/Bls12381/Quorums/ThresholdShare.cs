namespace HotStuff.Curves;

/// <summary>A participant's signature share.</summary>
/// <param name="Participant">The participant's number, starting at 1.</param>
/// <param name="Signature">48 bytes compressed, or 96 bytes uncompressed, which is faster to combine.</param>
internal readonly record struct ThresholdShare(int Participant, ReadOnlyMemory<byte> Signature);
