using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using HotStuff.Consensus;

namespace HotStuff.Repository.Tests;

/// <summary>What docs/internals/architecture.md promises about who may depend on what, read from the assembly and the project files.</summary>
public class ArchitectureTests
{
    [Fact]
    public void The_protocol_refers_to_collections_hashing_and_nothing_else()
    {
        string[] allowed =
        [
            "System.Runtime", "System.Collections", "System.Collections.Immutable", "System.Linq", "System.Memory", "System.Security.Cryptography",
            "System.Runtime.InteropServices",
        ];
        var assembly = typeof(Replica).Assembly;

        Assert.Empty(assembly.GetReferencedAssemblies().Select(reference => reference.Name!).Except(allowed));
        // The compiler fills lists through CollectionsMarshal, which lies in the assembly for native calls.
        Assert.DoesNotContain("System.Runtime.InteropServices.Marshal", TypesUsedBy(assembly.Location));
    }

    [Fact]
    public void The_protocol_touches_no_clock_no_randomness_no_thread_and_no_device()
    {
        string[] forbiddenNamespaces =
        [
            "System.IO", "System.Net", "System.Threading", "System.Diagnostics.Tracing", "Microsoft", "Akka", "Serilog", "System.Timers",
        ];
        string[] forbiddenTypes =
        [
            "System.DateTime", "System.TimeProvider", "System.Diagnostics.Stopwatch", "System.Random", "System.Guid",
            "System.Console", "System.Security.Cryptography.RandomNumberGenerator",
        ];
        var used = TypesUsedBy(typeof(Replica).Assembly.Location).ToList();

        Assert.Contains("System.Security.Cryptography.SHA256", used);
        Assert.Empty(used.Intersect(forbiddenTypes));
        Assert.DoesNotContain(used, type => forbiddenNamespaces.Any(name => type.StartsWith(name + ".", StringComparison.Ordinal)));
        // The compiler's iterators ask for the thread's number; nothing else of the environment is read.
        Assert.Equal(["get_CurrentManagedThreadId"], MembersUsedBy(typeof(Replica).Assembly.Location, "System.Environment"));
        // Times come from outside and are compared; the clock is not read.
        Assert.DoesNotContain(
            MembersUsedBy(typeof(Replica).Assembly.Location, "System.DateTimeOffset"),
            member => member.Contains("Now", StringComparison.Ordinal));
        // SHA-256 is all the cryptography there is: signatures belong to HotStuff.Crypto.
        Assert.Equal(
            ["HashAlgorithmName", "IncrementalHash", "SHA256"],
            used.Where(type => type.StartsWith("System.Security.Cryptography.", StringComparison.Ordinal)).Select(type => type.Split('.')[^1]).Distinct().Order());
    }

    [Fact]
    public void Protocol_types_avoid_128_bit_integers_which_prevent_precompilation()
    {
        const BindingFlags Fields = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;
        var wide = typeof(Replica).Assembly.GetTypes().Where(type => type.IsValueType)
            .SelectMany(type => type.GetFields(Fields))
            .Where(field => field.FieldType == typeof(UInt128) || field.FieldType == typeof(Int128))
            .Select(field => $"{field.DeclaringType}.{field.Name}");

        Assert.Empty(wide);
    }

    [Fact]
    public void The_check_for_forbidden_types_detects_them()
    {
        var used = TypesUsedBy(typeof(ArchitectureTests).Assembly.Location).ToList();

        Assert.Contains("System.IO.File", used);
    }

    [Theory]
    [InlineData("HotStuff.Client")]
    [InlineData("HotStuff.Typed")]
    public void A_client_needs_neither_Akka_nor_ASP_NET_Core_nor_RocksDB(string project)
    {
        var assets = JsonNode.Parse(Checkout.Read($"src/{project}/obj/project.assets.json"))!;

        Assert.DoesNotMatch("Akka|AspNetCore|RocksDB", assets["targets"]!.ToJsonString());
        Assert.DoesNotContain("AspNetCore", assets["project"]!["frameworks"]![0]!["frameworkReferences"]!.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_cluster_persistence_and_their_users_reference_Akka()
    {
        var users = Directory.GetFiles(Checkout.Root, "*.csproj", SearchOption.AllDirectories)
            .Where(project => References(project, "PackageReference").Any(package => package.StartsWith("Akka", StringComparison.Ordinal)))
            .Select(project => Path.GetFileNameWithoutExtension(project)!)
            .ToList();

        Assert.Contains("HotStuff.Cluster", users);
        Assert.Empty(users.Except(
        [
            "HotStuff.Cluster", "HotStuff.Persistence", "HotStuff.Benchmarks", "Sharding",
            "HotStuff.Node.Tests", "HotStuff.PublicApi.Tests", "Auctions.Tests",
        ]));
    }

    [Fact]
    public void A_replica_is_a_client_of_the_others_in_few_places()
    {
        // OwnReplica.cs only throws the exceptions of a client.
        string[] allowed = ["AddressAnnouncer.cs", "EpochOperations.cs", "IEpochNode.cs", "OwnReplica.cs", "PeerDiscovery.cs"];
        var users = Checkout.SourceFiles("src/HotStuff.Cluster")
            .Where(file => File.ReadAllText(file) is var text && (text.Contains("HotStuffClient", StringComparison.Ordinal) || text.Contains("ClientOptions ", StringComparison.Ordinal)))
            .Select(file => Path.GetFileName(file));

        Assert.Empty(users.Except(allowed));
    }

    [Fact]
    public void Only_the_verifier_makes_verified_messages()
    {
        var makers = Checkout.SourceFiles("src").Where(file => File.ReadAllText(file).Contains("new Verified<", StringComparison.Ordinal))
            .Select(file => Path.GetFileName(Path.GetDirectoryName(file)))
            .Distinct();

        Assert.Equal(["Verification"], makers);
    }

    [Fact]
    public void Lines_have_at_most_140_columns() => Assert.All(WrittenLines("src"), line => Assert.InRange(line.Length, 0, 140));

    [Theory]
    [InlineData("src/HotStuff.Consensus/Safety/Decisions.g.cs")]
    [InlineData("src/HotStuff.Simulation/Model/Replay.g.cs")]
    public void Compiled_proofs_fit_their_sources(string compiled) => AssertCurrent(compiled, "proofs/generate.sh");

    [Theory]
    [InlineData("src/HotStuff.Client/ClientProtocol/proto/Client.g.cs")]
    [InlineData("src/HotStuff.Cluster/Network/proto/Hotstuff.g.cs")]
    public void Generated_messages_fit_their_proto_files(string compiled) => AssertCurrent(compiled, "src/generate.sh");

    private static void AssertCurrent(string compiled, string generator)
    {
        var sources = File.ReadLines(Path.Combine(Checkout.Root, compiled))
            .Select(line => line.Split(' '))
            .Where(words => words is ["//", { Length: 64 }, _])
            .ToList();
        Assert.NotEmpty(sources);
        Assert.All(sources, words =>
        {
            var source = Checkout.Read(words[2]).ReplaceLineEndings("\n");
            Assert.True(
                words[1] == Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(source))),
                $"{words[2]} has changed: run {generator}");
        });
    }

    /// <summary>The full names of all types of other assemblies that an assembly's code or signatures mention.</summary>
    private static IEnumerable<string> TypesUsedBy(string path)
    {
        using var stream = File.OpenRead(path);
        using var file = new PEReader(stream);
        var metadata = file.GetMetadataReader();
        foreach (var handle in metadata.TypeReferences)
        {
            var type = metadata.GetTypeReference(handle);
            yield return $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}";
        }
    }

    /// <summary>The members of a type of another assembly that an assembly's code mentions.</summary>
    private static IEnumerable<string> MembersUsedBy(string path, string type)
    {
        using var stream = File.OpenRead(path);
        using var file = new PEReader(stream);
        var metadata = file.GetMetadataReader();
        foreach (var handle in metadata.MemberReferences)
        {
            var member = metadata.GetMemberReference(handle);
            if (member.Parent.Kind != HandleKind.TypeReference)
                continue;
            var parent = metadata.GetTypeReference((TypeReferenceHandle)member.Parent);
            if ($"{metadata.GetString(parent.Namespace)}.{metadata.GetString(parent.Name)}" == type)
                yield return metadata.GetString(member.Name);
        }
    }

    private static IEnumerable<string> WrittenLines(string folder) =>
        Checkout.SourceFiles(folder).Where(file => !file.EndsWith(".g.cs", StringComparison.Ordinal)).SelectMany(File.ReadLines);

    private static IEnumerable<string> References(string project, string kind) =>
        XDocument.Load(project).Descendants(kind).Select(reference => reference.Attribute("Include")!.Value.Replace('\\', '/'));
}
