namespace HotStuff.Web;

/// <summary>The live page as one standalone file that replays a finished run.</summary>
internal static class ReplayPage
{
    /// <summary>Creates the page.</summary>
    /// <param name="trace">JSON for <c>Page/replay.js</c>, with &lt; escaped as by the default encoder.</param>
    /// <exception cref="ArgumentException">The trace could close its script element.</exception>
    public static string Create(string trace)
    {
        if (trace.Contains('<', StringComparison.Ordinal))
            throw new ArgumentException("the trace has a '<' that is not escaped", nameof(trace));
        var icon = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(PageFiles.Read("icon.svg")));
        var page = Replace(PageFiles.Read("index.html"), "href=\"icon.svg\"", $"href=\"data:image/svg+xml;base64,{icon}\"");
        page = Replace(page, "<link rel=\"stylesheet\" href=\"page.css\">", $"<style>\n{PageFiles.Read("page.css")}</style>");
        page = Replace(page, "<script type=\"module\" src=\"main.js\"></script>\n", "");
        return Replace(
            page,
            "</body>",
            $"<script type=\"application/json\" id=\"trace\">{trace}</script>\n"
            + $"<script type=\"module\">\n{ModuleBundle.Create("replay.js", PageFiles.Read)}</script>\n</body>");
    }

    private static string Replace(string page, string text, string by) => page.Split(text) is [var before, var after]
        ? before + by + after
        : throw new InvalidOperationException($"the page does not have exactly one {text}");
}
