using System.Buffers;

namespace HotStuff.StateMachine;

/// <summary>A state machine whose ordered reads can differ from queries of its latest state, because every command advances time.</summary>
internal interface ITimedMachine
{
    /// <summary>Answers a query as an ordered read would; false if that takes a block.</summary>
    /// <param name="next">The grant, time, version and format that the client's command would have now.</param>
    /// <param name="query">The query.</param>
    /// <param name="result">Receives the answer.</param>
    bool TryRead(in CommandContext next, ReadOnlySpan<byte> query, IBufferWriter<byte> result);

    /// <summary>Whether a read that arrives at this time must see a timer that has not run. Runs none of the rules.</summary>
    bool AwaitsTimer(ReadOnlySpan<byte> query, DateTimeOffset time);
}
