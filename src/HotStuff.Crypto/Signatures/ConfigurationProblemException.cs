namespace HotStuff.Crypto;

/// <summary>
/// Invalid operator input. The one-line message names the file, the setting, and the given and allowed values, but never a secret.
/// </summary>
internal sealed class ConfigurationProblemException : HotStuffException
{
    /// <summary>Takes a one-line message.</summary>
    public ConfigurationProblemException(string message)
        : base(message)
    {
    }

    /// <summary>Takes a one-line message and its cause.</summary>
    public ConfigurationProblemException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    internal static ConfigurationProblemException Of(string file, string key, string given, string allowed) =>
        new($"{file}: {key} is {given}; allowed: {allowed}");
}
