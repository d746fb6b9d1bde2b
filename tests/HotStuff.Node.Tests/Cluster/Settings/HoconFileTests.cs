using System.Collections;
using System.Reflection;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using CsCheck;

namespace HotStuff.Cluster.Tests;

/// <summary>Settings files as people write them.</summary>
[Trait("Run", "long")]
public sealed class HoconFileTests : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("hotstuff-hocon-");

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    [Trait("Run", "long")]
    public void Many_keys_of_one_section_are_read_within_the_limit_on_steps() => Assert.Equal(
        19_999, Settings(string.Concat(Enumerable.Range(0, 20_000).Select(i => $"site.k{i} = {i}\n"))).Source.GetInt("site.k19999"));

    [Theory]
    [InlineData("", "########", 600_000, "", "longer than the limit")]
    [InlineData("", "include \"large.conf\"\n", 50, "", "their includes are longer")]
    [InlineData("", "a.", 200_000, "b = 1", "more than 200 keys")]
    [InlineData("a = ${", "a.", 200_000, "b}", "more than 200 keys")]
    [InlineData("", "a += 1\n", 20_000, "", "substitutions")]
    [Trait("Run", "long")]
    public void A_file_that_is_too_large_or_too_deep_is_rejected(string start, string repeated, int times, string end, string problem)
    {
        Write("large.conf", new string('#', 100_000));
        var file = Write("node.conf", start + string.Concat(Enumerable.Repeat(repeated, times)) + end);

        Assert.Contains(problem, RefusalOf(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Text_in_three_quotes_may_begin_and_end_with_a_quote() =>
        Assert.Equal("\"hello\"", Settings("a = \"\"\"\"hello\"\"\"\"").Source.GetString("a"));

    [Theory]
    [InlineData("data-directory = ${?DATA_DIR}", "/srv/data")]
    [InlineData("data-directory = ${DATA_DIR}", "/srv/data")]
    [InlineData("data-directory = ${DATA_DIR}/node-${?NUMBER}", "/srv/data/node-")]
    [InlineData("data-directory = ${DATA_DIR}\"/a b\"", "/srv/data/a b")]
    [InlineData("data-directory = mine\n data-directory = ${?UNSET}", "mine")]
    [InlineData("data-directory = ${?UNSET}", "data")]
    [InlineData("data-directory = mine, data-directory = null", "data")]
    [InlineData("data-directory = ${?UNSET} # a comment", "data")]
    [InlineData("key-file = own.key, data-directory = ${hotstuff.key-file}.data", "own.key.data")]
    [InlineData("data-directory = ${hotstuff.genesis-file}.data", "genesis.json.data")]
    [InlineData("data-directory = a, data-directory = ${hotstuff.data-directory}/b", "a/b")]
    public void A_substitution_stands_for_a_key_or_a_variable_of_the_environment(string line, string expected) =>
        Assert.Equal(expected, Settings($"hotstuff {{ {line}\n}}").DataDirectory);

    [Fact]
    public void Lists_skip_unset_substitutions_and_can_be_concatenated()
    {
        Assert.Equal(["a:1", "b:2"], Settings("hotstuff.ops.seeds = [${?SEED}, ${?UNSET}, \"b:2\"]").Ops.Seeds);
        Assert.Equal(["a:1", "b:2"], Settings("hotstuff.ops { seeds = [a:1]\n seeds += b:2 }").Ops.Seeds);
        const string Joined = "hotstuff.ops.seeds = [a:1] [b:2]\n hotstuff.ops.seeds = ${hotstuff.ops.seeds} [c:3]";
        Assert.Equal(["a:1", "b:2", "c:3"], Settings(Joined).Ops.Seeds);
    }

    [Fact]
    public void Files_are_included_from_beside_the_file_that_names_them()
    {
        Write("ports.conf", "gateway.port = 7000\nops.port = 7001");
        Write("common.conf", "include \"ports.conf\"\ndurability = os");
        var file = Write("node.conf", "hotstuff {\n include required(file(\"common.conf\"))\n ops.port = 7002\n}");

        var settings = NodeSettings.From(NodeConfiguration.Load(file, new Hashtable()));

        Assert.Equal((7000, 7002, Storage.Durability.Os), (settings.Gateway.Port, settings.Ops.Port, settings.Durability));
    }

    [Fact]
    public void Common_HOCON_includes_and_substitutions_are_supported()
    {
        Write("common.conf", "hotstuff.log-level = debug");
        Write("paths.conf", "data-directory = /srv/r0\n log-file.path = ${data-directory}/node.log");
        var file = Write(
            "node.conf",
            """
            include "common"
            include "not-on-this-machine.conf"
            hotstuff { include "paths.conf" }
            ledger.keys = /srv/keys
            hotstuff.key-file = ${ledger.keys}/r0.key
            """);

        var settings = NodeSettings.From(NodeConfiguration.Load(file, new Hashtable()));

        Assert.Equal(("/srv/r0", "/srv/r0/node.log", "/srv/keys/r0.key"), (settings.DataDirectory, settings.LogFile?.Path, settings.KeyFile));
    }

    [Fact]
    public void The_appsettings_of_a_host_are_read_as_the_host_reads_them()
    {
        Write("common.json", """{ "LogLevel": "Warning" }""");
        var file = Write(
            "appsettings.json",
            """
            {
              "Logging": { "LogLevel": { "Default": "Information" } },
              "ConnectionStrings": { "Orders": "Server=db;Port=5432" },
              "AllowedHosts": "*",
              "HotStuff": {
                "DataDirectory": "/srv/r0",
                "ViewTimeout": { "Base": "00:00:01" },
                "Consensus": { "Mailbox": { "MaxPeerMessages": 123 } },
                "Http": { "Enabled": false },
                "Ops": { "Seeds": [ "a:1", "b:2" ] }, // the first two
                "MovedTo": null,
                include "common"
              },
              "HotStuffClient": { "OverallTimeout": "00:00:10" }
            }
            """);

        var settings = NodeSettings.From(NodeConfiguration.Load(file, new Hashtable()));

        Assert.Equal(("/srv/r0", "warning", null), (settings.DataDirectory, settings.LogLevel, settings.MovedTo));
        Assert.Equal((1, 123), (settings.Pacemaker.BaseTimeout.TotalSeconds, settings.Consensus.MailboxPeerMessages));
        Assert.False(settings.Http.Enabled);
        Assert.Equal(["a:1", "b:2"], settings.Ops.Seeds);
    }

    [Theory]
    [InlineData("hotstuff { data-directory = \"data\n durability = memory\n key-file = \"x\" }", "the quote in line 1 is never closed")]
    [InlineData(
        "hotstuff {\n data-directory = ${DATA_DIRECTORY}\n}",
        "${DATA_DIRECTORY} in line 2 is neither a key nor set in the environment; ${?DATA_DIRECTORY} may be unset")]
    [InlineData(
        "hotstuff {\n data-directory = $HOME/data\n}",
        "line 2 has $HOME, which is not a valid substitution; allowed: ${HOME}, or quotes around the value")]
    [InlineData("hotstuff {\n data-directory = ${?X\n}", "the '${' in line 2 is never closed")]
    [InlineData(
        "hotstuff {\n data-directory = \"C:\\data\"\n}",
        "line 2 has the unknown escape sequence \\d in quotes; allowed: \\\\ for a backslash")]
    [InlineData(
        "hotstuff { durability = os log-level = info }",
        "the '=' in line 1 is inside a value; allowed: a line for each key, or quotes around the value")]
    [InlineData("hotstuff {\n durability\n log-level = info }", "durability in line 2 has no value")]
    [InlineData("hotstuff { durability = }", "durability in line 1 has no value")]
    [InlineData("hotstuff { ops.seeds = [a:1] x }", "the value in line 1 mixes different kinds of values; allowed: only text, only lists or only objects")]
    [InlineData("include url(\"http://x\")", "the include in line 1 names no file; allowed: include \"FILE\"")]
    [InlineData("a = ${b}, b = ${a}", "${a} in line 1 is neither a key nor set in the environment; ${?a} may be unset")]
    public void A_mistake_is_reported_with_its_line(string text, string problem)
    {
        var file = Write("node.conf", text);
        Assert.Equal($"{file} is not HOCON: {problem}", RefusalOf(file));
    }

    [Fact]
    public void A_file_that_includes_itself_or_requires_one_that_is_missing_is_refused()
    {
        var file = Write("node.conf", "include \"node.conf\"");
        Assert.Contains("nests includes more than 10 deep", RefusalOf(file), StringComparison.Ordinal);
        file = Write("node.conf", "include required(\"other.conf\")");
        Assert.StartsWith($"{Path.Combine(_files.FullName, "other.conf")} cannot be read: ", RefusalOf(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Excessively_nested_brackets_are_rejected()
    {
        var file = Write("node.conf", $"a = {new string('[', 1_000_000)}");
        Assert.EndsWith("line 1 nests brackets more than 100 deep", RefusalOf(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Any_text_is_read_or_refused() => ReadAnyText(samples: 5_000);

    [Fact]
    [Trait("Run", "long")]
    public void Any_of_many_texts_is_read_or_refused() => ReadAnyText(samples: 100_000);

    private static void ReadAnyText(int samples)
    {
        string[] pieces =
        [
            "{", "}", "[", "]", "\"", "\"\"\"", "\\", "$", "${", "?", "${a}", "${?b}", ":", "=", "+=", ",", ".", " ", "\n", "#", "//", "a", "b", "1",
            "include ",
        ];
        Gen.Int[0, pieces.Length - 1].Select(i => pieces[i]).Array[0, 30].Sample(
            text =>
            {
                try
                {
                    new HoconSubstitution(new HoconReader(string.Concat(text), _ => new HoconFields()).Read(), Config.Empty, _ => null).Make();
                }
                catch (HoconException refused)
                {
                    Assert.DoesNotContain('\n', refused.Message);
                }
            },
            iter: samples);
    }

    [Theory]
    [InlineData("/srv//r0", '/')]
    [InlineData("data//r0", '/')]
    [InlineData("./disk#1/r0", '#')]
    [InlineData("${DATA_DIR}//r0", '/')]
    public void A_path_is_not_cut_where_a_comment_would_begin(string path, char sign) => Assert.EndsWith(
        $"the '{sign}' in line 1 begins a comment inside a path; allowed: a space before it, or quotes around all",
        RefusalOf(Write("node.conf", $"hotstuff.data-directory = {path}")),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("/srv/r0 //the disk")]
    [InlineData("/srv/r0# the disk")]
    [InlineData("\"/srv/r0\"//the disk")]
    public void A_comment_may_follow_a_path(string text) =>
        Assert.Equal("/srv/r0", Settings($"hotstuff.data-directory = {text}").DataDirectory);

    [Theory]
    [InlineData("\r")]
    [InlineData("\r\n")]
    public void All_kinds_of_line_endings_are_accepted(string end) =>
        Assert.Equal("/srv/r0", Settings($"# r0{end}hotstuff.data-directory = /srv/r0{end}").DataDirectory);

    public static TheoryData<string> Encodings => ["utf-8", "utf-16", "utf-16BE", "utf-32"];

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_file_is_read_in_any_Unicode_encoding(string encoding)
    {
        var file = Path.Combine(_files.FullName, "node.conf");
        File.WriteAllText(file, "hotstuff {\r\n data-directory = \"dät ☃\"\r\n}\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal("dät ☃", NodeSettings.From(NodeConfiguration.Load(file, new Hashtable())).DataDirectory);
    }

    [Fact]
    public void A_file_in_a_legacy_code_page_is_refused_rather_than_read_with_other_letters()
    {
        var file = Path.Combine(_files.FullName, "node.conf");
        File.WriteAllBytes(file, Encoding.Latin1.GetBytes("hotstuff.data-directory = dät"));
        Assert.Equal($"{file} cannot be read: the file is not text in UTF-8; save it as UTF-8", RefusalOf(file));
    }

    /// <summary>A node's akka section must be parsed as Akka parses it. Akka's own files are the largest samples available.</summary>
    [Fact]
    public void Valid_files_are_parsed_as_Akka_parses_them()
    {
        Type[] types = [typeof(ActorSystem), typeof(Akka.Remote.RemoteSettings), typeof(Akka.Cluster.Cluster), typeof(NodeSettings)];
        var texts = types.Select(type => type.Assembly).SelectMany(TextsIn).ToList();
        Assert.True(texts.Count >= 7);
        Assert.All(texts, text =>
        {
            var file = Write("akka.conf", text);
            var ours = Leaves("", HoconFile.Read(file, Config.Empty, _ => null).Root);
            var theirs = Leaves("", ConfigurationFactory.ParseString(text).Root);
            Assert.Empty(theirs.Except(ours));
            // Akka drops the rest of a substituted object when fields are added to it.
            if (!text.Contains("${", StringComparison.Ordinal))
                Assert.Equal(theirs, ours);
        });
    }

    private static SortedDictionary<string, string> Leaves(string path, HoconValue value)
    {
        var leaves = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (value.IsObject())
        {
            foreach (var (key, inner) in value.GetObject().Items.SelectMany(item => Leaves($"{path}/{item.Key}", item.Value)))
                leaves[key] = inner;
        }
        else
        {
            leaves[path] = value.IsArray() ? $"[{string.Join('|', value.GetStringList())}]" : value.GetString() ?? "null";
        }

        return leaves;
    }

    private static IEnumerable<string> TextsIn(Assembly assembly)
    {
        foreach (var name in assembly.GetManifestResourceNames().Where(name => name.EndsWith(".conf", StringComparison.Ordinal)))
        {
            using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
            yield return reader.ReadToEnd();
        }
    }

    private static string RefusalOf(string file) =>
        Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, new Hashtable())).Message;

    private NodeSettings Settings(string text) =>
        NodeSettings.From(NodeConfiguration.Load(Write("node.conf", text), new Hashtable { ["DATA_DIR"] = "/srv/data", ["SEED"] = "a:1" }));

    private string Write(string name, string text)
    {
        var file = Path.Combine(_files.FullName, name);
        File.WriteAllText(file, text);
        return file;
    }
}
