using Microsoft.CodeAnalysis;

namespace HotStuff.Analyzers;

/// <summary>Finds the host's settings, which each member chooses for itself.</summary>
internal static class SettingsRule
{
    public static readonly DiagnosticDescriptor Settings =
        Rules.Rule(14, "Settings", "can differ between members: use a constant, or a row that a command sets");

    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) =>
        Rules.MemberOf(operation) is { ContainingType: { } type } member && IsSettings(type) ? (Settings, Rules.NameOf(member)) : null;

    private static bool IsSettings(ITypeSymbol type) => (Rules.NamespaceOf(type), type.Name)
        is ("Microsoft.Extensions.Options" or "Microsoft.Extensions.Configuration" or "Microsoft.FeatureManagement", _)
        or ("Microsoft.Extensions.Hosting", "IHostEnvironment" or "HostEnvironmentEnvExtensions")
        or ("System.Configuration", _)
        or ("System", "AppContext");
}
