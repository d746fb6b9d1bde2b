using System.Reflection;
using System.Text.RegularExpressions;
using HotStuff.Consensus;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace HotStuff.Typed.Tests;

/// <summary>Compiles a program with random changes, and gives it the state that the original has written.</summary>
[Trait("Run", "long")]
public sealed partial class ChangedProgramTests
{
    // Each «original¦other¦...» is a place for a change. Places with the same original change together.
    private const string Template = """
        using System; using System.Collections.Immutable; using System.Linq; using System.Text.Json.Serialization; using HotStuff.Typed;
        namespace «Shop¦Store»;
        public enum «Kind¦Sort» { «Open = 0, Paid = 1¦Open = 1, Paid = 0¦Open = 0, Paid = 2¦Open = 0, Paid = 1, [Since(2)] Lost = 2», «Sent¦Gone» = 5 }
        public enum Zone { «North, South¦South, North¦East, North, South» }
        [Flags] public enum Uses { «Shop = 1, Travel = 2¦Shop = 2, Travel = 1» }
        [JsonDerivedType(typeof(«Card¦Plastic»), «"card"¦"cash"¦"plastic"»), JsonDerivedType(typeof(Coins), "coins")]
        public abstract record Payment;
        public sealed record «Card¦Plastic»(«int Limit¦short Limit¦string Limit») : Payment;
        public sealed record Coins(int Count) : Payment;
        public sealed record Key(«int From, int To¦int To, int From¦long From, int To», Zone Zone);
        public sealed record «Order¦Purchase»(
            string «Buyer¦Customer», string Country, «decimal Cents¦double Cents¦long Cents», «Kind¦Sort» State, Uses Uses, Payment Payment,
            ImmutableArray<string> Tags, «string? Note = null¦string? Note = "none"¦[property: JsonPropertyName("remark")] string? Note = null»
            «/* later */¦, [Since(2)] int Rank = 0¦, int Rank = 0¦, int Rank = 3») { «/* computed */¦public int Length => Country.Length;» }
        public sealed record Fill : ICommand;
        public sealed record Show : IQuery<string>;
        [TimerOnly] public sealed record «Remind¦Nudge»(«int Days¦int Weeks») : ICommand;
        public sealed class Rules : TypedStateMachine
        {
            static readonly TableIndex<string, «Order¦Purchase»> Place = new(«"place"¦"where"», o => «o.Country¦o.Country.ToUpperInvariant()¦o.Note¦(o.State == 0 ? o.Country : null)»);
            static readonly TableIndex<string, «Order¦Purchase»> Tag = TableIndex.Many("tag", («Order¦Purchase» o) => «o.Tags.AsEnumerable()¦o.Tags.Reverse()¦o.Tags.Take(1)»);
            static readonly TableIndex<Uses, «Order¦Purchase»> Use = new("use", o => o.Uses, since: «2¦1»);
            readonly Table<Key, «Order¦Purchase»> _orders = new(«"orders"¦"sales"», «Place, Tag, Use¦Use, Tag, Place»);
            readonly Table<«int¦uint¦bool», string> _log = new("log");
            «/* table */¦readonly Table<int, int> _more = new("more");»
            public override int LatestVersion => 2;
            public void Apply(«Remind¦Nudge» timer) => _log[default] = string.Join(' ', timer.ToString().Split(' ').Skip(1));
            public string Query(Show show) => string.Join('|', [
                .. _orders.Select(row => $"{row.Key.From} {row.Key.To} {row.Key.Zone} {Text(row.Value)}"), .. _log.Values,
                .. _orders.Select(row => _orders.By(Place).EqualTo(Place.KeyOf(row.Value) ?? "").Count().ToString()),
                .. _orders.By(Tag).EqualTo("b").Select(row => row.Key.From.ToString()),
                "«2¦1»" == "2" ? "2" : _orders.By(Use).Count().ToString()]);
            static string Text(«Order¦Purchase» o) => $"{o.«Buyer¦Customer»} {o.Country} {o.Cents} {o.State} {(int)o.State} {o.Uses} {o.Note} "
                + $"{(o.Payment as «Card¦Plastic»)?.Limit} {string.Join(',', o.Tags)}";
        #if ORIGINAL
            public void Apply(Fill fill)
            {
                _orders[new(1, 2, Zone.North)] = new("ann", "de", 12.10m, Kind.Paid, Uses.Shop, new Card(70000), ["a", "b"]);
                _orders[new(3, 4, Zone.South)] = new("bob", "fr", 5, Kind.Sent, Uses.Travel, new Coins(2), [], "late");
                _log[7] = "filled";
                Schedule(Now.AddDays(1), new Remind(3));
            }
        #endif
        }
        static class Keys
        {
            public static string? KeyOf(this TableIndex<string, «Order¦Purchase»> index, «Order¦Purchase» o) => «o.Country¦o.Country.ToUpperInvariant()¦o.Note¦(o.State == 0 ? o.Country : null)»;
        }
        """;

    private static readonly string[] Allowed =
    [
        "Store", "Sort", "Open = 0, Paid = 1, [Since(2)] Lost = 2", "Plastic", "Purchase", ", [Since(2)] int Rank = 0",
        "public int Length => Country.Length;", "o.Tags.Reverse()", "Use, Tag, Place", "readonly Table<int, int> _more = new(\"more\");",
    ];

    private static readonly List<PortableExecutableReference> References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "HotStuff")
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly Lazy<Type> Original = new(() => Compile([], "ORIGINAL"));

    private static List<(string Original, string Other)> Changes { get; } =
    [
        .. Place().Matches(Template).Select(place => place.Groups["options"].Value.Split('¦'))
            .SelectMany(options => options.Skip(1).Select(other => (options[0], other))).Distinct(),
    ];

    [Theory]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public void A_changed_program_reads_every_row_index_and_timer_as_before_or_does_not_start(int writtenIn)
    {
        var snapshot = Write(writtenIn);
        var expected = Read(Original.Value, snapshot);
        var random = new Random(writtenIn);
        var mixed = Enumerable.Range(0, 15).Select(_ => Changes.Where(change => random.Next(Allowed.Contains(change.Other) ? 2 : 40) == 0).ToList());

        var programs = Changes.Select(change => (List<(string Original, string Other)>)[change]).Concat(mixed);

        Assert.Contains("Days = 3", expected, StringComparison.Ordinal);
        Assert.All(writtenIn == 5 ? programs.Skip(Changes.Count) : programs, changes =>
        {
            changes = [.. changes.DistinctBy(change => change.Original)];
            var read = Read(Compile(changes), snapshot);
            if (read is not null || changes.TrueForAll(change => Allowed.Contains(change.Other)))
                Assert.Equal(expected, read);
        });
    }

    [GeneratedRegex("«(?<options>[^»]*)»", RegexOptions.NonBacktracking)]
    private static partial Regex Place();

    private static Type Compile(List<(string Original, string Other)> changes, params string[] symbols)
    {
        var source = Place().Replace(Template, place =>
        {
            var original = place.Groups["options"].Value.Split('¦')[0];
            return changes.Find(change => change.Original == original).Other ?? original;
        });
        var tree = CSharpSyntaxTree.ParseText(source, new CSharpParseOptions(preprocessorSymbols: symbols));
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable);
        using var library = new MemoryStream();
        var result = CSharpCompilation.Create("Program", [tree], References, options).Emit(library);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return Assembly.Load(library.ToArray()).GetTypes().Single(type => type.Name == "Rules");
    }

    /// <summary>A state of an earlier format gets its contract with the first command after the move.</summary>
    private static byte[] Write(int format)
    {
        var machine = (TypedStateMachine)Activator.CreateInstance(Original.Value)!;
        var chain = new Blocks(machine, format);
        Assert.Equal((byte)AnswerKind.Answer, chain.Send("Fill", "{}")[0]);
        chain.Format = ProtocolLimits.LatestTypedFormat;
        chain.Next().Run(Envelope.Tick);
        return machine.SnapshotOf();
    }

    /// <summary>Null if the program refuses the state.</summary>
    private static string? Read(Type program, byte[] snapshot)
    {
        var machine = (IStateMachine)Activator.CreateInstance(program)!;
        try
        {
            machine.Restore(snapshot);
        }
        catch (ContractException)
        {
            return null;
        }

        if (((IStoredMachine)machine).FindMisreadEntries() is not null)
            return null;
        var chain = new Blocks(machine).Next().Next(2 * StoredResponses.Day);
        return Blocks.TextOf(chain.Run([(byte)RequestKind.Query, .. Machines.Call("Show", "{}")]));
    }
}
