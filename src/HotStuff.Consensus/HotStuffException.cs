namespace HotStuff;

/// <summary>Base of these libraries' expected exceptions. Messages are one readable line.</summary>
public abstract class HotStuffException : Exception
{
    /// <summary>With a message.</summary>
    protected HotStuffException(string message)
        : base(message)
    {
    }

    /// <summary>With a message and cause.</summary>
    protected HotStuffException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
