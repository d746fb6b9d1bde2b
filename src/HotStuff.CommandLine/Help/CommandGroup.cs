namespace HotStuff.CommandLine;

/// <summary>The headings of the commands, in the order of the help.</summary>
internal enum CommandGroup
{
    Try,
    SetUp,
    Run,
    Operate,
    Access,
    Verify,
    Test,
}
