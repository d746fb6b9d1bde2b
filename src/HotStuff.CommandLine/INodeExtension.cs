using System.CommandLine;
using HotStuff.Hosting;
using Serilog;

namespace HotStuff.CommandLine;

/// <summary>Hidden <c>hotstuff node</c> options that alter the replica for testing.</summary>
internal interface INodeExtension
{
    IReadOnlyList<Option> Options { get; }

    ReplicaSetup Change(ReplicaSetup setup, ParseResult arguments, ILogger log);
}
