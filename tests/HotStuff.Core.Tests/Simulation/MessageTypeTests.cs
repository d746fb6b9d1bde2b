using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

public sealed class MessageTypeTests
{
    [Fact]
    public void Each_message_of_the_protocol_has_a_type_of_its_own() => Assert.Equal(
        Enum.GetValues<MessageType>(),
        typeof(Replica).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(ConsensusMessage)))
            .Select(type => ((ConsensusMessage)RuntimeHelpers.GetUninitializedObject(type)).Type).Order());
}
