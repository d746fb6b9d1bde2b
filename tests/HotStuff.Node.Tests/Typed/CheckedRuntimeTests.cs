using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace HotStuff.Typed.Tests;

/// <summary>The constructor of every typed state machine creates a <see cref="MachineState"/>, whoever runs the rules.</summary>
public sealed class CheckedRuntimeTests
{
    private const string Arithmetic = "class Machine : TypedStateMachine { object Run(double x) => (Math.Round(x, 1), (decimal)x, (byte)x); }";

    [Theory]
    [InlineData("10.0.15")]
    [InlineData("12.0.0")]
    public void Typed_rules_do_not_run_on_another_major_version_of_dotnet(string runtime) => Assert.Matches(
        $@"runs on \.NET {runtime}, .* only on \.NET 11.* Target net11\.0",
        Assert.Throws<InvalidOperationException>(() => new MachineState(new Old.Shop(), Version.Parse(runtime))).Message);

    [Fact]
    public void Typed_rules_run_on_every_patch() => Assert.Equal(1, new MachineState(new Old.Shop(), new Version(11, 0, 99)).Version);

    [Fact]
    [Trait("Run", "long")]
    public async Task Arithmetic_that_differed_on_dotnet_10_builds() => Assert.Equal("", await AnalyzerTests.FindAsync(Arithmetic));

    [Fact]
    [Trait("Run", "long")]
    public async Task A_suppression_of_HS0021_causes_no_warning()
    {
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, warningLevel: 9999)
            .WithSpecificDiagnosticOptions([KeyValuePair.Create("HS0021", ReportDiagnostic.Suppress)]);
        var source = $"#pragma warning disable HS0021\n{Arithmetic}\n#pragma warning restore HS0021";

        var found = await AnalyzerTests.Analyze(source, options).GetAllDiagnosticsAsync();

        Assert.DoesNotContain(found, one => one.Severity >= DiagnosticSeverity.Warning && one.Id != "CS0649");
    }
}
