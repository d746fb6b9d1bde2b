namespace HotStuff.CommandLine;

/// <summary>The exit codes. Scripts depend on them.</summary>
internal static class ExitCode
{
    public const int Ok = 0;

    /// <summary>A check or operation failed, or the run was interrupted.</summary>
    public const int Failed = 1;

    /// <summary>Bad usage or configuration. One line names the key or option, its value and the allowed values.</summary>
    public const int BadUsage = 2;
}
