namespace HotStuff.Cluster;

/// <summary>
/// A node's configuration is invalid. The one-line message names the key, its value and the allowed values. The program exits with code 2.
/// </summary>
public sealed class SettingsException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public SettingsException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    public SettingsException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
