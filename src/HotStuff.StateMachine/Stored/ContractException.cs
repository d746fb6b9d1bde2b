namespace HotStuff.StateMachine;

/// <summary>The program would read the stored state differently than the one that wrote it.</summary>
internal sealed class ContractException(string message) : HotStuffException(message);
