using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary>A subcommand of the executable, with its options and the examples for its help.</summary>
internal abstract class HostCommand : Command
{
    protected HostCommand(string name, string description)
        : base(name, description) => SetAction(RunAsync);

    public virtual IReadOnlyList<string> Examples => [];

    /// <summary>Adds options, in the order in which the help lists them.</summary>
    protected void Add(params IEnumerable<Option> options)
    {
        foreach (var option in options)
            Options.Add(option);
    }

    /// <summary>Adds options that the help lists under the heading of <paramref name="group"/>.</summary>
    protected void Add(OptionGroup group, params IEnumerable<Option> options)
    {
        foreach (var option in options)
        {
            OptionGroups.Set(option, group);
            Options.Add(option);
        }
    }

    /// <summary>Returns the exit code.</summary>
    protected abstract Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken);
}
