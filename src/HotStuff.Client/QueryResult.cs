using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>A query answer on which f+1 replicas agree.</summary>
/// <param name="Result">The state machine's answer.</param>
/// <param name="Height">The lowest executed height that these replicas report. The answer is at least that recent.</param>
public readonly record struct QueryResult(ReadOnlyMemory<byte> Result, Height Height);
