namespace HotStuff.Client;

/// <summary>A client that knows the command size limits of all epochs so far.</summary>
internal interface ICommandSizeHistory
{
    /// <summary>The highest limit of any epoch. No longer command has run, whichever client sent it.</summary>
    int MaxCommandBytesEver { get; }
}
