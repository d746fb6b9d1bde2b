using System.Globalization;

namespace HotStuff.Typed;

/// <summary>Gives the service's code the same culture on every machine.</summary>
internal readonly ref struct CultureScope
{
    private readonly (CultureInfo Formats, CultureInfo Texts)? _own;

    public CultureScope(FormatRules format)
    {
        var invariant = CultureInfo.InvariantCulture;
        if (!format.HasInvariantCulture || (CultureInfo.CurrentCulture == invariant && CultureInfo.CurrentUICulture == invariant))
            return;
        _own = (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture);
        CultureInfo.CurrentCulture = CultureInfo.CurrentUICulture = invariant;
    }

    public void Dispose()
    {
        if (_own is var (formats, texts))
            (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture) = (formats, texts);
    }
}
