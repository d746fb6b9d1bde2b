using System.CommandLine;
using HotStuff.Cluster;

namespace HotStuff.CommandLine;

/// <summary>
/// <c>hotstuff settings</c>: prints the settings of a node with their defaults, as a file for <c>hotstuff node --config</c>.
/// </summary>
internal sealed class SettingsCommand : HostCommand
{
    private readonly Argument<string> _text = new("TEXT")
    {
        Description = "Lists only the settings whose names contain this text",
        DefaultValueFactory = _ => "",
    };

    public SettingsCommand()
        : base("settings", "Lists all node settings, with their defaults and descriptions.") => Arguments.Add(_text);

    public override IReadOnlyList<string> Examples => ["hotstuff settings", "hotstuff settings view-timeout"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var text = arguments.GetRequiredValue(_text);
        var found = DescribedSetting.All().Where(setting => setting.Key.Contains(text, StringComparison.OrdinalIgnoreCase)).ToList();
        if (found.Count == 0)
            throw ProblemException.Usage($"no setting has '{text}' in its name; hotstuff settings lists all of them");

        if (text.Length == 0)
            Write(DescribedSetting.Introduction());
        var sections = new HashSet<IReadOnlyList<string>>();
        foreach (var setting in found)
        {
            if (sections.Add(setting.Section))
                Write(setting.Section);
            Write([.. setting.Comment, $"{setting.Key} = {setting.Default}"]);
        }

        if (text.Length == 0)
            Write(DescribedSetting.Syntax());
        return Task.FromResult(ExitCode.Ok);
    }

    private static void Write(IReadOnlyList<string> paragraph)
    {
        foreach (var line in paragraph)
            Console.Out.WriteLine(line);
        if (paragraph.Count > 0)
            Console.Out.WriteLine();
    }
}
