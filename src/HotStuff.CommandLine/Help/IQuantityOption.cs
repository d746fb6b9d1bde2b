namespace HotStuff.CommandLine;

/// <summary>An option whose default the help must show with a unit.</summary>
internal interface IQuantityOption
{
    string Unit { get; }
}
