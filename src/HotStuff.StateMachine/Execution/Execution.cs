using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Identifies an execution, so that a client can check that its own commands ran.</summary>
/// <param name="Height">The height of the block that ordered the commands.</param>
/// <param name="Commands">Their <see cref="CommandSegment.BodyDigest"/>; zero if the results are forgotten.</param>
public readonly record struct Execution(Height Height, Digest Commands);
