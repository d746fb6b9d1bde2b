namespace HotStuff.Client;

/// <summary>A client that knows the command size limits of all epochs so far.</summary>
internal interface ICommandSizeHistory
{
    /// <summary>The highest limit of any epoch. No command larger than this has been executed, from any client.</summary>
    int MaxCommandBytesEver { get; }
}
