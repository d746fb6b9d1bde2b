using Spectre.Console;

namespace HotStuff.Laboratory;

/// <summary>A table of names and values, in which only values wrap.</summary>
internal static class FigureTable
{
    public static Table Create() => new Table { Border = TableBorder.Simple, ShowHeaders = false }
        .AddColumn(new TableColumn("figure") { NoWrap = true })
        .AddColumn("value");
}
