using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using HotStuff.Consensus;

namespace HotStuff.Repository.Tests;

/// <summary>What docs/internals/architecture.md promises about who may depend on what, read from the assembly and the project files.</summary>
public class ArchitectureTests
{
    /// <summary>Which projects each may refer to: one way only, from the host down to the protocol.</summary>
    private static readonly Dictionary<string, string[]> MayReference = new(StringComparer.Ordinal)
    {
        ["HotStuff.Consensus"] = [],
        ["HotStuff.Runtime"] = [],
        ["HotStuff.Curves"] = [],
        ["HotStuff.Bls12381"] = ["HotStuff.Curves"],
        ["HotStuff.Storage"] = ["HotStuff.Consensus", "HotStuff.Runtime"],
        ["HotStuff.Signatures"] = ["HotStuff.Consensus", "HotStuff.Curves"],
        ["HotStuff.Configuration"] = ["HotStuff.Consensus", "HotStuff.Curves", "HotStuff.Signatures", "HotStuff.Runtime"],
        ["HotStuff.Transport"] = ["HotStuff.Consensus", "HotStuff.Signatures", "HotStuff.Configuration", "HotStuff.Runtime"],
        ["HotStuff.Signer"] = ["HotStuff.Consensus", "HotStuff.Curves", "HotStuff.Signatures", "HotStuff.Configuration", "HotStuff.Transport"],
        ["HotStuff.Crypto"] =
        [
            "HotStuff.Consensus", "HotStuff.Curves", "HotStuff.Bls12381", "HotStuff.Signatures", "HotStuff.Configuration", "HotStuff.Transport",
        ],
        ["HotStuff.StateMachine"] = ["HotStuff.Consensus"],
        ["HotStuff.StateStore"] = ["HotStuff.StateMachine", "HotStuff.Storage", "HotStuff.Runtime"],
        ["HotStuff.Sync"] = ["HotStuff.Consensus", "HotStuff.Crypto", "HotStuff.StateStore", "HotStuff.Storage"],
        ["HotStuff.ClientProtocol"] = ["HotStuff.Consensus", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.Transport"],
        ["HotStuff.Client"] = ["HotStuff.Consensus", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.ClientProtocol", "HotStuff.Transport"],
        ["HotStuff.Simulation"] = ["HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.Sync", "HotStuff.Signer"],
        ["HotStuff.Network"] = ["HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.Transport"],
        ["HotStuff.Cluster"] =
        [
            "HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.ClientProtocol", "HotStuff.Client", "HotStuff.Network",
            "HotStuff.StateStore", "HotStuff.Sync", "HotStuff.Transport", "HotStuff.Signer",
        ],
        ["HotStuff.Offline"] = ["HotStuff.Cluster"],
        ["HotStuff.Operator"] = ["HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.Client", "HotStuff.Cluster"],
        ["HotStuff.Web"] = ["HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.Client", "HotStuff.Cluster"],
        ["HotStuff.Hosting"] =
        [
            "HotStuff.Consensus", "HotStuff.Storage", "HotStuff.Crypto", "HotStuff.StateMachine", "HotStuff.Client", "HotStuff.Cluster",
            "HotStuff.Offline", "HotStuff.Operator", "HotStuff.Web", "HotStuff.Typed",
        ],
        ["HotStuff.Analyzers"] = [],
        ["HotStuff.Typed"] = ["HotStuff.Client", "HotStuff.Analyzers"],
        ["HotStuff.Persistence"] = ["HotStuff.Client"],
        ["HotStuff.NodeSimulation"] = ["HotStuff.Cluster", "HotStuff.Offline", "HotStuff.Simulation", "HotStuff.Typed"],
        ["HotStuff.TestKit"] = ["HotStuff.Hosting", "HotStuff.NodeSimulation"],
        ["HotStuff.CommandLine"] = ["HotStuff.Hosting"],
        ["HotStuff.Laboratory"] = ["HotStuff.CommandLine", "HotStuff.Simulation", "HotStuff.NodeSimulation"],
        ["HotStuff.Host"] = ["HotStuff.CommandLine", "HotStuff.Laboratory"],
    };

    public static TheoryData<string> Projects => [.. MayReference.Keys];

    [Fact]
    public void The_protocol_refers_to_collections_hashing_and_nothing_else()
    {
        string[] allowed =
        [
            "System.Runtime", "System.Collections", "System.Collections.Immutable", "System.Linq", "System.Memory", "System.Security.Cryptography",
        ];

        Assert.Empty(typeof(Replica).Assembly.GetReferencedAssemblies().Select(reference => reference.Name!).Except(allowed));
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
    [MemberData(nameof(Projects))]
    public void Projects_refer_to_each_other_one_way(string project) =>
        Assert.Empty(
            References(ProjectFile(project), "ProjectReference").Select(path => Path.GetFileNameWithoutExtension(path)).Except(MayReference[project]));

    [Fact]
    public void Every_project_belongs_to_a_layer()
    {
        var projects = Directory.GetFiles(Path.Combine(Checkout.Root, "src"), "*.csproj", SearchOption.AllDirectories)
            .Select(path => Path.GetFileNameWithoutExtension(path));

        Assert.Equal(MayReference.Keys.Order(StringComparer.Ordinal), projects.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Only_network_cluster_persistence_and_their_users_reference_Akka()
    {
        var users = Directory.GetFiles(Checkout.Root, "*.csproj", SearchOption.AllDirectories)
            .Where(project => References(project, "PackageReference").Any(package => package.StartsWith("Akka", StringComparison.Ordinal)))
            .Select(project => Path.GetFileNameWithoutExtension(project)!)
            .ToList();

        Assert.Contains("HotStuff.Cluster", users);
        Assert.Empty(users.Except(
        [
            "HotStuff.Network", "HotStuff.Cluster", "HotStuff.Persistence", "HotStuff.Benchmarks", "Sharding",
            "HotStuff.Node.Tests", "HotStuff.PublicApi.Tests", "Auctions.Tests",
        ]));
    }

    [Fact]
    public void A_replica_is_a_client_of_the_others_in_few_places()
    {
        string[] allowed = ["AddressAnnouncer.cs", "EpochOperations.cs", "IEpochNode.cs", "PeerDiscovery.cs", "WarmUp.cs"];
        var users = SourceFiles("src/HotStuff.Cluster")
            .Where(file => File.ReadAllText(file) is var text && (text.Contains("HotStuffClient", StringComparison.Ordinal) || text.Contains("ClientOptions ", StringComparison.Ordinal)))
            .Select(file => Path.GetFileName(file));

        Assert.Empty(users.Except(allowed));
    }

    [Fact]
    public void Only_the_verifier_makes_verified_messages()
    {
        var makers = SourceFiles("src").Where(file => File.ReadAllText(file).Contains("new Verified<", StringComparison.Ordinal))
            .Select(file => Path.GetFileName(Path.GetDirectoryName(file)))
            .Distinct();

        Assert.Equal(["Verification"], makers);
    }

    [Fact]
    public void Lines_have_at_most_140_columns() => Assert.All(WrittenLines("src"), line => Assert.InRange(line.Length, 0, 140));

    [Theory]
    [InlineData("src/HotStuff.Consensus/Safety/Decisions.g.cs")]
    [InlineData("src/simulation/HotStuff.Simulation/Model/Replay.g.cs")]
    public void Compiled_proofs_fit_their_sources(string compiled) => AssertCurrent(compiled, "proofs/generate.sh");

    [Theory]
    [InlineData("src/network/HotStuff.ClientProtocol/proto/Client.g.cs")]
    [InlineData("src/network/HotStuff.Network/proto/Hotstuff.g.cs")]
    public void Generated_messages_fit_their_proto_files(string compiled) => AssertCurrent(compiled, "src/network/generate.sh");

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

    private static IEnumerable<string> SourceFiles(string folder) =>
        Directory.GetFiles(Path.Combine(Checkout.Root, folder), "*.cs", SearchOption.AllDirectories)
            .Where(file => !Path.GetRelativePath(Checkout.Root, file)
                .Split(Path.DirectorySeparatorChar)
                .Any(part => part is "obj" or "bin"));

    private static IEnumerable<string> WrittenLines(string folder) =>
        SourceFiles(folder).Where(file => !file.EndsWith(".g.cs", StringComparison.Ordinal)).SelectMany(File.ReadLines);

    private static string ProjectFile(string project) => Path.Combine(Checkout.Projects[project], project + ".csproj");

    private static IEnumerable<string> References(string project, string kind) =>
        XDocument.Load(project).Descendants(kind).Select(reference => reference.Attribute("Include")!.Value.Replace('\\', '/'));
}
