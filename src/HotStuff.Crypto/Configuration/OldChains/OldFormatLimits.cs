using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Rejects the terms that a chain's old typed format does not support.</summary>
internal static class OldFormatLimits
{
    public static void CheckQuotas(string source, ProtocolLimits limits)
    {
        // Formats before 3 cannot discard the upload of a refused write, and format 1 does not bound the stored responses.
        var (quota, format) = limits switch
        {
            { StorageQuota: not null, TypedFormat: < 3 } => ("storageQuota", 3),
            { ResponseQuota: not null, TypedFormat: < 3 } => ("responseQuota", 3),
            { HistoryQuota: not null, Format.MayHaveHistoryQuota: false } => ("historyQuota", 4),
            _ => (null, 0),
        };
        if (quota is not null)
            throw new ConfigurationProblemException(
                $"{source}: limits.{quota} needs typed format {format} or later: add {ProtocolLimits.LatestFormatOption}");
    }

    public static void CheckFirstVersion(string source, int version, ProtocolLimits limits)
    {
        if (version > 1 && !limits.Format.MayBeginAtLaterVersion)
            throw new ConfigurationProblemException($"{source}: stateMachineVersion {version} needs typed format 4 or later");
    }
}
