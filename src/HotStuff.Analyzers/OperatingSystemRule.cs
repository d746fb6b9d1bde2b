using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds members that ask for the operating system, follow its conventions or call its libraries.</summary>
internal static class OperatingSystemRule
{
    /// <summary>The name to show in the diagnostic, or null.</summary>
    public static string? Check(IOperation operation) =>
        Rules.MemberOf(operation) is { ContainingType: { } type } member && Depends(operation, type, member) ? Rules.NameOf(member) : null;

    private static bool Depends(IOperation use, ITypeSymbol type, ISymbol member) =>
        (Rules.NamespaceOf(type), type.Name, member.Name) switch
        {
            ("System.IO", "Path", _) or ("System", "OperatingSystem" or "AppContext", _) or ("System", "Uri", "LocalPath") => true,
            ("System.Runtime.InteropServices", "RuntimeInformation", _) => true,
            // "/a" is an absolute URI on Unix only.
            ("System", "UriKind", "Absolute") => true,
            ("System", "Uri", ".ctor") =>
                use is IObjectCreationOperation { Arguments.Length: 1 } uri && !uri.Arguments[0].Value.ConstantValue.HasValue,
            // The runtime's texts contain line ends, paths and the messages of the system.
            ("System", _, "Message") => use is IPropertyReferenceOperation { Instance.Type: { } thrown }
                && Rules.NamespaceOf(thrown).StartsWith("System", StringComparison.Ordinal),
            ("System", "Exception", "StackTrace" or "ToString") => true,
            // Compressed bytes depend on the native library, and the headers of gzip and zip name the system.
            ("System.IO.Compression", "CompressionLevel" or "ZLibCompressionOptions" or "BrotliCompressionOptions" or "BrotliEncoder", _)
                or ("System.IO.Compression", _, "Compress" or "CreateEntry") => true,
            // An algorithm has this property if some systems lack it. All systems that run replicas have AES-GCM.
            ("System.Security.Cryptography", not "AesGcm", _) => member is not IFieldSymbol && !type.GetMembers("IsSupported").IsEmpty,
            ("System.Security.Cryptography.X509Certificates", "X509Chain" or "X509Store", _) => true,
            _ => member is IMethodSymbol { IsStatic: true } && member.Locations.Any(place => place.IsInSource)
                && member.GetAttributes().Any(one => one.AttributeClass?.Name is "DllImportAttribute" or "LibraryImportAttribute"),
        };
}
