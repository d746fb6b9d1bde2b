using HotStuff.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class AnalyzerTests
{
    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "HotStuff" || path.Contains("Microsoft.Extensions.", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly CSharpCompilationOptions Library = new(OutputKind.DynamicallyLinkedLibrary);

    [Theory]
    [InlineData("_ = DateTime.UtcNow;", "HS0001")]
    [InlineData("_ = TimeProvider.System;", "HS0001")]
    [InlineData("Helpers.Indirect();", "HS0001")]
    [InlineData("_ = ((IClock)null!).Now;", "HS0001")]
    [InlineData("_ = new Stamped();", "HS0001")]
    [InlineData("_ = Guid.NewGuid();", "HS0002")]
    [InlineData("_ = Random.Shared.Next();", "HS0002")]
    [InlineData("File.Delete(\"a\");", "HS0003")]
    [InlineData("Task.Run(() => 1);", "HS0003")]
    [InlineData("Environment.GetEnvironmentVariable(\"a\");", "HS0003")]
    [InlineData("foreach (var key in new Dictionary<string, int>().Keys) { }", "HS0004")]
    [InlineData("_ = new HashSet<int>().First();", "HS0004")]
    [InlineData("_ = \"a\".GetHashCode();", "HS0004")]
    [InlineData("_ = \"a\".StartsWith(\"b\");", "HS0004")]
    [InlineData("_ = new[] { \"a\" }.OrderBy(text => text);", "HS0004")]
    [InlineData("_ = $\"{1.5m}\";", "HS0004")]
    [InlineData("_ = Math.Pow(2, 0.3);", "HS0004")]
    [InlineData("DateTimeOffset midnight = Now.Date;", "HS0004")]
    [InlineData("_ = \"a\" + 1.5m;", "HS0004")]
    [InlineData("_ = Convert.ToDecimal(\"1,5\");", "HS0004")]
    [InlineData("new List<string>().Sort();", "HS0004")]
    [InlineData("_ = ImmutableSortedSet.Create(\"a\", \"b\");", "HS0004")]
    [InlineData("_ = new SortedSet<(string, int)>();", "HS0004")]
    [InlineData("_ = string.Join(',', ImmutableHashSet.Create(\"a\"));", "HS0004")]
    [InlineData("_ = new StreamReader(\"a\");", "HS0003")]
    [InlineData("_ = ((Random)null!).Next();", "HS0002")]
    [InlineData("_ = ($\"{Now:O}\", nameof(DateTime.UtcNow), new HashSet<int>().Where(one => one > 0).Count(), new[] { 1 }.Max());", "")]
    [InlineData("} public void Apply(Stamped command) {", "HS0001")]
    [InlineData("Helpers.Count++;", "HS0005")]
    [InlineData("_ = (Now.AddDays(1), NewId(), Math.Max(1, 2), new HashSet<int>().Sum(), \"a\".StartsWith('a'), $\"{1}\");", "")]
    [InlineData("_ = (new[] { \"a\" }.Order(StringComparer.Ordinal), FormattableString.Invariant($\"{1.5m}\"));", "")]
    public async Task Each_rule_finds_its_operations_in_the_machine_and_in_its_helpers(string statement, string rule) =>
        Assert.Equal(rule, await FindAsync($"class Machine : TypedStateMachine {{ void Run() {{ {statement} }} }}"));

    [Theory]
    [InlineData("_ = new long[16].Sum();", "HS0006")]
    [InlineData("_ = new List<int>().Sum();", "HS0006")]
    [InlineData("_ = ((IReadOnlyList<long>)null!).Sum();", "HS0006")]
    [InlineData("_ = System.Numerics.Vector<int>.Count;", "HS0006")]
    [InlineData("_ = (new long[1].Sum(x => x), new long[1].Select(x => x).Sum(), new decimal[1].Sum(), ImmutableArray.Create(1).Sum());", "")]
    [InlineData("_ = ((Table<int, long>)null!).Values.Sum();", "")]
    [InlineData("_ = new[] { \"a\" }.Contains(\"b\", StringComparer.InvariantCultureIgnoreCase);", "HS0007")]
    [InlineData("_ = \"a\".StartsWith(\"b\", StringComparison.InvariantCulture);", "HS0007")]
    [InlineData("_ = \"a\".Equals(\"é\", StringComparison.OrdinalIgnoreCase);", "HS0007")]
    [InlineData("_ = new SortedSet<string>(StringComparer.OrdinalIgnoreCase);", "HS0007")]
    [InlineData("_ = \"a\".ToUpperInvariant();", "HS0007")]
    [InlineData("_ = char.ToLower('a');", "HS0007")]
    [InlineData("_ = \"a\".ToLower(CultureInfo.InvariantCulture);", "HS0007")]
    [InlineData("_ = string.Compare(\"a\", \"b\", true, CultureInfo.InvariantCulture);", "HS0007")]
    [InlineData("_ = CultureInfo.InvariantCulture.CompareInfo.Compare(\"a\", \"b\");", "HS0007")]
    [InlineData("_ = \"a\".Normalize();", "HS0007")]
    [InlineData("ImmutableSortedSet<string> tags = [.. new[] { \"a\" }];", "HS0007")]
    [InlineData("SortedDictionary<string, int> counts = [];", "HS0007")]
    [InlineData("_ = ImmutableSortedSet<string>.Empty.Add(\"a\");", "HS0007")]
    [InlineData("_ = ImmutableSortedDictionary.CreateBuilder<string, int>();", "HS0007")]
    [InlineData("_ = new[] { 1 }.ToImmutableSortedDictionary(one => \"a\", one => one);", "HS0007")]
    [InlineData("_ = new[] { 1 }.MaxBy(_ => \"a\");", "HS0007")]
    [InlineData("_ = new SortedSet<string>(Comparer<string>.Default);", "HS0007")]
    [InlineData("_ = (\"é\".Equals(\"admin\", StringComparison.OrdinalIgnoreCase), 1.5m.ToString(CultureInfo.InvariantCulture), Ascii.EqualsIgnoreCase(\"a\", \"A\"));", "")]
    [InlineData("_ = string.Format(CultureInfo.InvariantCulture, \"{0}\", decimal.Parse(\"1\", CultureInfo.InvariantCulture));", "")]
    [InlineData("ImmutableSortedSet<int> numbers = [1]; _ = ImmutableSortedSet<string>.Empty.WithComparer(StringComparer.Ordinal);", "")]
    [InlineData("_ = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);", "")]
    [InlineData("_ = Regex.IsMatch(\"a\", \"a\", RegexOptions.None, TimeSpan.FromSeconds(1));", "HS0008")]
    [InlineData("_ = Helpers.Timed.IsMatch(\"a\");", "HS0008")]
    [InlineData("_ = Helpers.Generated();", "HS0008")]
    [InlineData("Validator.ValidateObject(new Annotated(), null!);", "HS0008")]
    [InlineData("_ = new RegularExpressionAttribute(\"a\").IsValid(\"a\");", "HS0008")]
    [InlineData("_ = (new Regex(\"a\", RegexOptions.NonBacktracking), new Regex(\"a\", RegexOptions.None, Regex.InfiniteMatchTimeout));", "")]
    [InlineData("_ = (Helpers.Untimed(), new Annotated().Name);", "")]
    [InlineData("_ = ImmutableHashSet.Create(\"a\").OrderBy(text => text.Length);", "HS0009")]
    [InlineData("_ = ImmutableHashSet.Create(0.1).Sum();", "HS0009")]
    [InlineData("_ = ImmutableDictionary<string, long>.Empty.Values.Where(cents => cents != 0).Sum();", "HS0009")]
    [InlineData("_ = ImmutableHashSet.Create(\"a\").OrderBy(text => text.Length).ThenBy(text => text, StringComparer.Ordinal);", "")]
    [InlineData("_ = ImmutableDictionary<int, int>.Empty.OrderBy(pair => pair.Key);", "")]
    [InlineData("new StringBuilder().AppendLine(\"a\");", "HS0010")]
    [InlineData("new StringWriter().WriteLine(1);", "HS0010")]
    [InlineData("_ = \"a\".ReplaceLineEndings();", "HS0010")]
    [InlineData("_ = new System.Text.Json.JsonSerializerOptions { WriteIndented = true };", "HS0010")]
    [InlineData("_ = new System.Text.Json.JsonWriterOptions { Indented = true };", "HS0010")]
    [InlineData("_ = new System.Text.Json.Nodes.JsonObject().ToString();", "HS0010")]
    [InlineData("_ = $\"{new System.Xml.Linq.XElement(\"a\")}\";", "HS0010")]
    [InlineData("var text = string.Empty; text += new System.Text.Json.Nodes.JsonObject();", "HS0010")]
    [InlineData("new StringBuilder().Append(new System.Text.Json.Nodes.JsonObject());", "HS0010")]
    [InlineData("string.Join(',', 1, new System.Text.Json.Nodes.JsonObject());", "HS0010")]
    [InlineData("string.Join(',', new[] { new System.Text.Json.Nodes.JsonObject() }.ToList());", "HS0010")]
    [InlineData("System.Xml.XmlWriter.Create(new StringBuilder());", "HS0010")]
    [InlineData("_ = new System.Xml.XmlWriterSettings();", "HS0010")]
    [InlineData("_ = @\"a\r\nb\";", "HS0010")]
    [InlineData("_ = $@\"{1}\r\nb\";", "HS0010")]
    [InlineData("Path.Combine(\"a\", \"b\");", "HS0011")]
    [InlineData("_ = Path.DirectorySeparatorChar;", "HS0011")]
    [InlineData("OperatingSystem.IsWindows();", "HS0011")]
    [InlineData("_ = System.Runtime.InteropServices.RuntimeInformation.ProcessArchitecture;", "HS0011")]
    [InlineData("Uri.TryCreate(\"/a\", UriKind.Absolute, out _);", "HS0011")]
    [InlineData("_ = new Uri(string.Empty);", "HS0011")]
    [InlineData("try { } catch (ArgumentException e) { _ = e.Message; }", "HS0011")]
    [InlineData("_ = new System.IO.Compression.GZipStream(Stream.Null, System.IO.Compression.CompressionMode.Compress);", "HS0011")]
    [InlineData("System.Security.Cryptography.SHA3_256.HashData(new byte[1]);", "HS0011")]
    [InlineData("Native(); [System.Runtime.InteropServices.DllImport(\"a\")] static extern void Native();", "HS0011")]
    [InlineData("double.Lerp(1, 2, 0.3);", "HS0012")]
    [InlineData("double.Exp10(0.3);", "HS0012")]
    [InlineData("double.ConvertToIntegerNative<int>(1e30);", "HS0012")]
    [InlineData("BitConverter.GetBytes(Math.Sqrt(-1));", "HS0012")]
    [InlineData("System.Numerics.Vector3.Normalize(default);", "HS0012")]
    [InlineData("_ = System.Runtime.Intrinsics.X86.Avx2.IsSupported;", "HS0012")]
    [InlineData("new StringWriter { NewLine = \"\\n\" }.WriteLine(); _ = \"a\\r\\n\";", "")]
    [InlineData("_ = new System.Text.Json.JsonSerializerOptions { WriteIndented = true, NewLine = \"\\n\" };", "")]
    [InlineData("Console.Error.WriteLine(); _ = @\"a\r\nb\".ReplaceLineEndings(\"\\n\");", "")]
    [InlineData("_ = (new Uri(\"https://a.example\"), ((HotStuff.HotStuffException)null!).Message, System.Security.Cryptography.SHA256.HashData(new byte[1]));", "")]
    [InlineData("_ = ((long)Math.Sqrt(2), Math.FusedMultiplyAdd(1, 2, 3), BitConverter.GetBytes(1L), System.Numerics.BigInteger.Pow(2, 3));", "")]
    public async Task Operations_that_depend_on_the_platform_are_found(string statement, string rule) =>
        Assert.Equal(rule, await FindAsync($"class Machine : TypedStateMachine {{ void Run() {{ {statement} }} }}"));

    [Theory]
    [InlineData("Seen.Add(1);", "HS0005")]
    [InlineData("Seen?.Clear();", "HS0005")]
    [InlineData("Seen[0]++;", "HS0005")]
    [InlineData("Rates[0] = 1;", "HS0005")]
    [InlineData("Array.Reverse(Rates);", "HS0005")]
    [InlineData("Groups[1].Add(1);", "HS0005")]
    [InlineData("Groups.Remove(1, out _);", "HS0005")]
    [InlineData("Late.Value.Enqueue(1, 1);", "HS0005")]
    [InlineData("Box.Value = 1;", "HS0005")]
    [InlineData("var seen = Seen; seen.Add(1);", "HS0005")]
    [InlineData("ref var count = ref Count; count++;", "HS0005")]
    [InlineData("(Count, _) = (1, 2);", "HS0005")]
    [InlineData("System.Threading.Interlocked.Increment(ref Count);", "HS0005")]
    [InlineData("int.TryParse(\"1\", out Rates[0]);", "HS0005")]
    [InlineData("Microsoft.Extensions.Caching.Memory.CacheExtensions.Set(Cache, 1, 1);", "HS0005")]
    [InlineData("_ = (Seen.Contains(1), Seen[0], Rates.Reverse(), Seen.Append(1), Groups.TryGetValue(1, out _), Fixed.Add(1));", "")]
    [InlineData("var copy = Seen.ToList(); copy.Add(1); copy.AddRange(Rates); var rate = Rates[0]; rate++;", "")]
    [InlineData("var seen = Seen; seen = [.. seen]; seen.Add(1);", "")]
    [InlineData("var fresh = Fresh; fresh.Add(1);", "")]
    [InlineData("Calls.Add(1); System.Threading.Volatile.Read(ref Count);", "")]
    public async Task Statics_may_be_read_but_not_changed(string statements, string rule) => Assert.Equal(rule, await FindAsync($$"""
        class Machine : TypedStateMachine
        {
            static int Count;
            static readonly List<int> Seen = new() { 1 };
            static readonly int[] Rates = [1];
            static readonly ImmutableList<int> Fixed = [1];
            static readonly Lazy<PriorityQueue<int, int>> Late = new();
            static readonly System.Runtime.CompilerServices.StrongBox<int> Box = new();
            static readonly System.Diagnostics.Metrics.Counter<int> Calls;
            static readonly Microsoft.Extensions.Caching.Memory.IMemoryCache Cache;
            static Machine() { Groups = []; Groups.Add(1, []); }
            static Dictionary<int, List<int>> Groups { get; }
            static List<int> Fresh => [];
            void Run() { {{statements}} }
        }
        """));

    [Fact]
    public async Task A_pragma_suppresses_an_error() => Assert.Equal(
        "", await FindAsync("\n#pragma warning disable HS0006\nclass Machine : TypedStateMachine { long Run() => new long[1].Sum(); }"));

    [Theory]
    [InlineData("class Machine : TypedStateMachine { object Run() => DateTime.Now; }", "HS0001")]
    [InlineData("class Machine : TypedStateMachine { readonly Table<int, int[]> _rows = new(\"a\"); }", "HS0005")]
    [InlineData("abstract class Machine : StoredStateMachine { object Run() => DateTime.Now; }", "HS0001")]
    public async Task An_editor_that_analyzes_one_file_gets_the_findings_in_the_machine_itself(string machine, string finding)
    {
        var analysis = Analyze(machine, Library);
        var file = analysis.Compilation.GetSemanticModel(analysis.Compilation.SyntaxTrees.Single());

        var found = await analysis.GetAnalyzerSemanticDiagnosticsAsync(file, filterSpan: null, CancellationToken.None);

        Assert.Equal(finding, Describe(found));
        Assert.DoesNotContain(WellKnownDiagnosticTags.CompilationEnd, found[0].Descriptor.CustomTags);
    }

    [Theory]
    [InlineData("record Row(int[] Seats);", "HS0005")]
    [InlineData("class Row : Part; class Part { public int Count { get; set; } }", "HS0005")]
    [InlineData("record Row(List<int> Seats);", "HS0005")]
    [InlineData("record Row(ImmutableArray<Part> Parts); class Part { public int Count { get; set; } }", "HS0005")]
    [InlineData("record Row(ImmutableArray<int> Seats, byte[] Photo, Row? Next, (int, string) Pair);", "")]
    public async Task Rows_that_can_change_in_place_are_found(string row, string rule) =>
        Assert.Equal(rule, await FindAsync($"{row} class Machine : TypedStateMachine {{ readonly Table<int, Row> _rows = new(\"a\"); }}"));

    [Theory]
    [InlineData("record Row(Uri[] Links);", "Row.Links is a Uri")]
    [InlineData("record Row(System.Collections.ObjectModel.ReadOnlyCollection<int> Items);", "Row.Items cannot")]
    [InlineData("record Row(ImmutableArray<Part> Parts); record Part(ArraySegment<byte>? Bytes);", "Part.Bytes cannot")]
    [InlineData("record Row(ILookup<int, int> Groups);", "Row.Groups cannot")]
    [InlineData("record Row(int Size) : System.Collections.IEnumerable { public System.Collections.IEnumerator GetEnumerator() => null; }", "A row of _rows cannot")]
    [InlineData("record Row(ImmutableSortedSet<Stamped> Set);", "Row.Set cannot be sorted")]
    [InlineData("class Row(int amount) { public int Cents { get; init; } = amount; }", "parameter amount")]
    [InlineData("class Row : List<int> { public int Owner { get; init; } }", "Row.Owner would be lost")]
    [InlineData("record Row([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Tries = 3);", "Row.Tries is not")]
    [InlineData("record Row { [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string Note { get; init; } = \"a\"; }", "Row.Note is not")]
    [InlineData("[JsonDerivedType(typeof(Dot))] record Row; record Dot : Row;", "Dot would be read back as Row")]
    [InlineData("record Row(ImmutableSortedSet<int> Bids);", "Row.Bids would lose this comparer")]
    [InlineData("record Row; partial class Machine { public ArraySegment<int> Query(Row row) => default; }", "The result of Row cannot")]
    [InlineData("record Row(ImmutableSortedSet<int> Bids) { public ImmutableSortedSet<int> Bids { get; } = Bids.WithComparer(Machine.Order); }", null)]
    [InlineData("record Row(ImmutableSortedSet<string> A, ImmutableSortedDictionary<DayOfWeek, Row> B, IReadOnlyList<byte[]> C, Queue<Guid?> D) { public ArraySegment<int> E => default; }", null)]
    [InlineData("record Row(TablePage<TimerId> Page, Nothing None, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Tries = 0);", null)]
    public async Task Members_that_would_not_be_read_back_the_same_are_named(string row, string? message)
    {
        var source = $$"""
            using System.Text.Json.Serialization;
            {{row}}
            partial class Machine : TypedStateMachine
            {
                public static readonly Comparer<int> Order = Comparer<int>.Create((a, b) => b - a);
                readonly Table<int, Row> _rows = new("a");
                object Run() => (ImmutableSortedSet.Create<int>(Order), ImmutableSortedSet.Create<string>(StringComparer.Ordinal));
            }
            """;

        var found = (await Analyze(source, Library).GetAllDiagnosticsAsync()).RemoveAll(one => one.Id == "HS0005");

        Assert.Equal(message is null ? "" : "HS0013", Describe(found));
        Assert.Contains(message ?? "", string.Join('\n', found), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("object Run(IOptions<string> options) => options.Value;", "HS0014")]
    [InlineData("Machine(IConfiguration settings) => settings.GetValue<int>(\"a\");", "HS0014")]
    [InlineData("bool Run(IHostEnvironment host) => host.IsDevelopment();", "HS0014")]
    [InlineData("Machine(string tax) { } class Host { object Run(IConfiguration settings) => new Machine(settings[\"a\"]); }", "HS0014")]
    [InlineData("readonly Tax _tax; class Tax { readonly string _rate; Tax(IOptionsMonitor<string> options) => _rate = options.CurrentValue; }", "HS0014")]
    [InlineData("readonly Tax _tax; class Tax { readonly string _rate; Tax() => _rate = File.ReadAllText(\"a\"); }", "HS0014")]
    [InlineData("readonly Book _book; class Book { readonly Table<int, int> _rows = new(\"a\"); }", "HS0015")]
    [InlineData("static readonly Table<int, int> Rows = new(\"a\");", "HS0015")]
    [InlineData("static readonly Book Shared; class Book { public int Count { get; set; } }", "HS0015")]
    [InlineData("readonly ImmutableArray<IBook> _books; interface IBook; class Book : Base, IBook; class Base { readonly List<int> _seen; }", "HS0015")]
    [InlineData("readonly Shelf _shelf; class Shelf(Book book) { object Get() => book; } class Book(int count) { int Next() => count++; }", "HS0015")]
    [InlineData("readonly Book _book; class Book(Table<int, int> rows, (int, int) pair) { readonly Book _next; object Get() => (rows, pair); }", "")]
    [InlineData("readonly ILogger<Sum> _log; readonly Func<Sum> _create; int Run() => new Sum().Total++; class Sum { public int Total; }", "")]
    [InlineData("readonly System.Collections.ObjectModel.Collection<int> _seen;", "HS0015")]
    [InlineData("readonly PriorityQueue<int, int> _queue;", "HS0015")]
    [InlineData("readonly ImmutableArray<int>.Builder _seen;", "HS0015")]
    [InlineData("readonly Microsoft.Extensions.Caching.Memory.IMemoryCache _cache;", "HS0015")]
    [InlineData("readonly Book _book; class Book : List<int>;", "HS0015")]
    [InlineData("readonly Book _book; class Book(int count) { int Next() => System.Threading.Interlocked.Increment(ref count); }", "HS0015")]
    [InlineData("readonly Func<int> _next; Machine() { var count = 0; _next = () => ++count; }", "HS0015")]
    [InlineData("readonly Action _note; Machine() { var seen = new List<int>(); _note = Note; void Note() => seen.Add(1); }", "HS0015")]
    [InlineData("readonly Book _book; class Book(int count) { readonly Func<int> _next = () => ++count; }", "HS0015")]
    [InlineData("readonly Table<int, int> _rows = new(\"a\"); readonly Action<int> _set; Machine(int fee) => _set = key => { var sum = fee; sum++; key++; _rows[key] = sum; };", "")]
    [InlineData("readonly int _sum; Machine(List<int> fees) { var sum = 0; fees.ForEach(fee => sum += fee); _sum = sum; }", "")]
    [InlineData("readonly System.Collections.ObjectModel.ReadOnlyCollection<int> _fees; readonly ImmutableList<int> _days; readonly Comparer<int> _order;", "")]
    public async Task Settings_and_the_state_of_helpers_are_found(string members, string rule) =>
        Assert.Equal(rule, await FindAsync($"class Machine : TypedStateMachine {{ {members} }}"));

    [Theory]
    [InlineData("_ = range.Within(1).Within(2);", "HS0016")]
    [InlineData("_ = range.Within(1, 2).Descending().Within(3L);", "HS0016")]
    [InlineData("var some = range.Within(1); if (flag) some = some.Within(2);", "HS0016")]
    [InlineData("if (flag) range = range.Within(1); _ = range.Within(2);", "HS0016")]
    [InlineData("_ = (flag ? range.Descending() : range).Descending();", "HS0016")]
    [InlineData("range.Descending();", "HS0016")]
    [InlineData("_ = rows.Within(1, 2, 3);", "HS0016")]
    [InlineData("_ = rows.Within(1, 2, 3L, 4);", "HS0016")]
    [InlineData("_ = rows.Within((1, 2));", "HS0016")]
    [InlineData("if (flag) range = range.Within(1); else range = range.Within(1, 2);", "")]
    [InlineData("range = range.Within(1); range = rows.ByKey(); _ = (range.Within(2), range.Within(1, 2, 3L), rows.Within(new object(), 2, new object[1]));", "")]
    [InlineData("_ = ((TableRange<((int A, int B), string)?, int, int>)null).Within((1, 2), \"a\");", "")]
    public async Task Ranges_that_do_not_select_what_they_seem_to_are_found(string statements, string rule) => Assert.Equal(rule, await FindAsync(
        $"class Machine : TypedStateMachine {{ void Run(Table<(int, int, long), int> rows, bool flag) {{ var range = rows.ByKey(); {statements} }} }}"));

    [Theory]
    [InlineData("readonly Table<Key, int> _rows; record Scoped(int Tenant = 0); record Key(int Id) : Scoped;", "HS0017")]
    [InlineData("static readonly TableIndex<(int, Key), int> Index; record Key(int Id); record Savings(int Id) : Key(Id);", "HS0017")]
    [InlineData("readonly Table<(Key, string, Guid, DayOfWeek), int> _rows; abstract record Marker; record Key(int Id) : Marker;", "")]
    public async Task Keys_that_are_stored_alike_are_found(string members, string rule) =>
        Assert.Equal(rule, await FindAsync($"class Machine : TypedStateMachine {{ {members} }}"));

    [Theory]
    [InlineData("int Run() => Down(1); int Down<T>(T n) => Down(\"a\");", "HS0018")]
    [InlineData("int Run() => Other.Even(); class Other { public static int Even() => Odd; static int Odd => Even(); }", "HS0018, HS0018")]
    [InlineData("int A() => B() + C(); int B() => C() + D(); int C() => D(); int D() => 1;", "")]
    [InlineData("int A() => B() + C(); int B() => A(); int C() => D(); int D() => E() + C(); int E() => 1;", "HS0018, HS0018, HS0018, HS0018")]
    [InlineData("int Run() { return Down(); int Down() => Down(); }", "HS0018")]
    [InlineData("int Run(int n) => new[] { n }.Sum(Run);", "HS0018")]
    [InlineData("void Run() { Func<int, int> down = null; down = n => down(n - 1); down(1); }", "HS0018")]
    [InlineData("int Run(INode node) => node.Size; interface INode { int Size { get; } } record Pair(INode Left) : INode { public int Size => Left.Size; }", "HS0018")]
    [InlineData("int Run(A a) => a.Get(); class A { public virtual int Get() => 1; } class B : A { public override int Get() => base.Get(); }", "")]
    [InlineData("int Count { get => 1; set => _ = Count; } string Name => nameof(Name); int Run() => Run(1); int Run(int n) => n;", "")]
    [InlineData("object Run() => new Day(1).Next; record Day(int N) { public Day Next => new(N + 1); int Unused() => Unused(); }", "")]
    [InlineData("[TimerOnly] public record Tick : ICommand; public void Apply(Tick tick) => Schedule(Now, new Tick());", "")]
    [InlineData("bool Run(string text) => Regex.IsMatch(text, \"^(a+ ?)*$\");", "HS0019")]
    [InlineData("bool Run(string text) => Regex.IsMatch(\"a\", text);", "HS0019")]
    [InlineData("static readonly Regex Spaces = new(\" +$\", RegexOptions.Compiled);", "HS0019")]
    [InlineData("object Run() => Name; [GeneratedRegex(\"^a*a{1,}$\")] static Regex Name => null;", "HS0019")]
    [InlineData("readonly Names _names; class Names { readonly Regex _valid; Names() => _valid = new(\"(a+)+b\"); }", "HS0019")]
    [InlineData("object Run() => (new Regex(\"(a+)+\", RegexOptions.NonBacktracking | RegexOptions.Singleline), new Regex(\"^[A-Z]{3}-[0-9]+$\"));", "")]
    public async Task Recursion_and_backtracking_are_found(string members, string rule) =>
        Assert.Equal(rule, await FindAsync($"class Machine : TypedStateMachine {{ {members} }}"));

    [Fact]
    public void The_manual_lists_every_rule() => Assert.All(
        new DeterminismAnalyzer().SupportedDiagnostics,
        rule => Assert.Contains($"| {rule.Id} |", Checkout.Read("docs/reference/analyzer.md"), StringComparison.Ordinal));

    [Fact]
    public void Only_recursion_and_backtracking_are_no_errors() => Assert.Equal(
        ["HS0018", "HS0019"],
        new DeterminismAnalyzer().SupportedDiagnostics.Where(rule => rule.DefaultSeverity != DiagnosticSeverity.Error).Select(rule => rule.Id).Distinct().Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("Schedule(Now, new Silent());", "HS0020")]
    [InlineData("_ = ScheduleCancelable(command: new Silent(), at: Now);", "HS0020")]
    [InlineData("Schedule(Now, Version > 1 ? (ICommand)new Closed() : new Silent());", "HS0020")]
    [InlineData("ICommand hidden = new Silent(); Schedule(Now, hidden);", "HS0020")]
    [InlineData("void Later<T>(T any) where T : ICommand => Schedule(Now, any); Later(new Silent());", "HS0020")]
    [InlineData("Schedule(Now, new Closed()); var open = new Open(); Schedule(Now, open with { });", "")]
    [InlineData("Schedule<Nothing>(Now, Version switch { 1 => new Open(), _ => new Closed() });", "")]
    public async Task A_scheduled_command_must_say_whether_clients_may_send_it(string statements, string rule) => Assert.Equal(rule, await FindAsync(
        $"record Silent : ICommand; [TimerOnly] record Closed : ICommand; [ClientsMaySend] record Open : ICommand; class Machine : TypedStateMachine {{ void Run() {{ {statements} }} }}"));

    [Fact]
    public async Task The_manuals_rules_in_several_files_have_no_findings() =>
        Assert.Equal("", await FindAsync(Checkout.Read("tests/HotStuff.Node.Tests/Typed/Support/Depot.cs")));

    [Fact]
    public async Task A_state_machine_of_bytes_gets_errors_too() => Assert.Equal(
        "HS0001", await FindAsync("abstract class Machine : StoredStateMachine { object Run() => DateTime.Now; }"));

    internal static async Task<string> FindAsync(string machine) => Describe(await Analyze(machine, Library).GetAllDiagnosticsAsync());

    private static string Describe(IEnumerable<Diagnostic> found) => string.Join(", ", found
        .Where(one => one.Severity == DiagnosticSeverity.Error || !one.Id.StartsWith("CS", StringComparison.Ordinal))
        .Select(one => !one.Id.StartsWith("HS", StringComparison.Ordinal) ? $"{one}"
            : one.Severity == (one.Id is "HS0018" or "HS0019" ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error) ? one.Id
            : $"{one.Id} {one.Severity}"));

    internal static CompilationWithAnalyzers Analyze(string machine, CSharpCompilationOptions options)
    {
        var source = $$"""
            using System; using System.Collections.Generic; using System.Collections.Immutable; using System.IO; using System.Linq;
            using System.Threading.Tasks; using HotStuff.StateMachine; using HotStuff.Typed;
            using System.ComponentModel.DataAnnotations; using System.Globalization; using System.Text; using System.Text.RegularExpressions;
            using Microsoft.Extensions.Configuration; using Microsoft.Extensions.Hosting; using Microsoft.Extensions.Logging; using Microsoft.Extensions.Options;
            {{machine}}
            class Annotated { [RegularExpression("a")] public string Name => "a"; }
            interface IClock { long Now { get; } }
            class Clock : IClock { public long Now => Environment.TickCount64; }
            record Stamped { public DateTimeOffset At { get; init; } = DateTimeOffset.Now; }
            static class Helpers
            {
                public static int Count;
                public static readonly Regex Timed = new("a", RegexOptions.None, TimeSpan.FromSeconds(1));
                [GeneratedRegex("a", RegexOptions.None, 1000)] public static Regex Generated() => null!;
                [GeneratedRegex("a", RegexOptions.NonBacktracking)] public static Regex Untimed() => null!;
                public static object Indirect() => Direct;
                static object Direct => DateTime.Now;
                static object Unused() => Guid.NewGuid();
            }
            """;
        return CSharpCompilation.Create("Program", [CSharpSyntaxTree.ParseText(source)], References, options)
            .WithAnalyzers([new DeterminismAnalyzer()]);
    }
}
