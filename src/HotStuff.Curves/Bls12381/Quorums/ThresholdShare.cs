namespace HotStuff.Bls12381;

/// <summary>A participant's signature share.</summary>
/// <param name="Participant">Its number, from 1.</param>
/// <param name="Signature">48 bytes compressed or, faster to combine, 96 uncompressed.</param>
public readonly record struct ThresholdShare(int Participant, ReadOnlyMemory<byte> Signature);

/// <summary>A message and its group signature, for batch verification.</summary>
/// <param name="Message">The signed message.</param>
/// <param name="Signature">48 or 96 bytes.</param>
public readonly record struct SignedMessage(HashedMessage Message, ReadOnlyMemory<byte> Signature);
