using System.CommandLine;
using System.Runtime.CompilerServices;

namespace HotStuff.CommandLine;

/// <summary>The headings of a command's options, in the order of the help.</summary>
internal enum OptionGroup
{
    Common,
    Connection,
    Chain,
    Ceremony,
    Fault,
    Advanced,
}

/// <summary>Attaches a group to an option, because System.CommandLine has no property for it.</summary>
internal static class OptionGroups
{
    private static readonly ConditionalWeakTable<Option, object> Groups = [];

    public static Option<T> In<T>(this Option<T> option, OptionGroup group)
    {
        Set(option, group);
        return option;
    }

    public static void Set(Option option, OptionGroup group) => Groups.AddOrUpdate(option, group);

    public static OptionGroup Of(Option option) => Groups.TryGetValue(option, out var group) ? (OptionGroup)group : OptionGroup.Common;
}
