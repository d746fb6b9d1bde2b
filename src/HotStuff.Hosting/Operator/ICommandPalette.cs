namespace HotStuff.Operator;

/// <summary>A palette: a named group of operator commands, such as <c>cluster</c>. The term is that of Petabridge.Cmd.</summary>
/// <remarks>
/// Commands take words and return a <see cref="CommandAnswer"/>, so another transport can replace <see cref="CommandHost"/>. A
/// Petabridge.Cmd adapter would make a <c>CommandDefinition</c> of each command in <see cref="OperatorPalettes.All"/>. Its actor would call
/// <see cref="CommandCatalog.RunAsync"/> and send a <c>CommandResponse</c> per line of <see cref="ResultText.Lines"/> or
/// <see cref="LineStream"/>.
/// </remarks>
public interface ICommandPalette
{
    /// <summary>The first word of its commands.</summary>
    string Name { get; }

    /// <summary>One line of help.</summary>
    string Description { get; }

    /// <summary>The commands.</summary>
    IReadOnlyList<OperatorCommand> Commands { get; }
}
