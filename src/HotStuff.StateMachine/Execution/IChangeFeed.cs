using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>A state machine whose changes replicas can push to subscribers, block by block.</summary>
/// <remarks>A <i>topic</i> is a query of the change feed without a position, so the rights for that query apply to it.</remarks>
internal interface IChangeFeed
{
    /// <summary>No later block has changes.</summary>
    Height LastChanged { get; }

    /// <summary>Whether the holder of this grant may get other pages than other subscribers of the same topic.</summary>
    bool FiltersFor(ClientGrant grant) => false;

    /// <summary>Writes the first page of results of the next block with changes, as a query would get it.</summary>
    /// <returns>The height of that block; null if the topic is invalid, or if the changes are gone.</returns>
    Height? WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page);
}
