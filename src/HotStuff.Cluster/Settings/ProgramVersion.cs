using System.Reflection;

namespace HotStuff.Cluster;

/// <summary>The binary's version, which shows operators the progress of an upgrade.</summary>
internal static class ProgramVersion
{
    private const int CommitDigits = 40;
    private const int ShownDigits = 7;

    /// <summary>The version, with the short commit hash if known: <c>0.7.0+1a2b3c4</c>.</summary>
    public static string Text { get; } = Shorten(
        typeof(ProgramVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "");

    /// <summary>The version in a form for Akka, which rejects versions with more than two dots.</summary>
    public static string OfMember { get; } = WithoutPrerelease(Text);

    internal static string Shorten(string version)
    {
        var commit = version.AsSpan().LastIndexOfAny('+', '.') + 1;
        return version.Length - commit == CommitDigits ? version[..(commit + ShownDigits)] : version;
    }

    internal static string WithoutPrerelease(string version)
    {
        var parts = version.Split('+', 2);
        var number = parts[0].Split('-')[0];
        return parts is [_, var build] ? $"{number}+{build.Replace('.', '-')}" : number;
    }
}
