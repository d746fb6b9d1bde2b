using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace HotStuff.Hosting;

/// <summary>
/// Checks the <see cref="RequestFields"/> of each route that takes a request with <c>[FromForm]</c> or <c>[AsParameters]</c>. Routes have
/// no global filter, so it wraps their endpoints when they are matched.
/// </summary>
internal sealed class StrictRouteFields : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<Endpoint, Endpoint> _strict = [];

    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(endpoint => RequestsOf(endpoint).Count > 0);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var i = 0; i < candidates.Count; i++)
        {
            if (candidates.IsValidCandidate(i))
                candidates.ReplaceEndpoint(i, _strict.GetValue(candidates[i].Endpoint, Wrap), candidates[i].Values);
        }

        return Task.CompletedTask;
    }

    /// <summary>The parameters of the route's method, with the members of <c>[AsParameters]</c> in place of their record.</summary>
    private static List<ParameterInfo> ParametersOf(Endpoint endpoint) =>
        [.. endpoint.Metadata.OfType<IParameterBindingMetadata>().Select(one => one.ParameterInfo)];

    private static bool IsFromForm(ParameterInfo parameter) => parameter.GetCustomAttributes().OfType<IFromFormMetadata>().Any();

    private static bool IsFlat(ParameterInfo parameter) => parameter.GetCustomAttributes().OfType<AsParametersAttribute>().Any();

    private static List<ParameterInfo> RequestsOf(Endpoint endpoint) => endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null ? [] :
    [
        .. (endpoint.Metadata.GetMetadata<MethodInfo>()?.GetParameters() ?? []).Where(IsFlat)
            .Concat(ParametersOf(endpoint).Where(IsFromForm))
            .Where(parameter => RequestFields.IsRecord(parameter.ParameterType)),
    ];

    private static Endpoint Wrap(Endpoint endpoint)
    {
        if (endpoint is not RouteEndpoint { RequestDelegate: { } serve } route || RequestsOf(route) is not [_, ..] requests)
            return endpoint;
        var parameters = ParametersOf(route);
        var hasForm = parameters.Exists(IsFromForm);
        var others = requests.ToDictionary(request => request, request => parameters
            .Where(one => one != request && one.Member.DeclaringType != request.ParameterType).SelectMany(RequestFields.NamesOf).ToList());
        return new RouteEndpoint(CheckAsync, route.RoutePattern, route.Order, route.Metadata, route.DisplayName);

        async Task CheckAsync(HttpContext http)
        {
            var form = hasForm ? await TryReadFormAsync(http) : FormCollection.Empty;
            var problem = form is null ? null : requests
                .Select(request => new RequestFields(IsFlat(request) ? form.Concat(http.Request.Query) : form)
                    .Problem(request.ParameterType, path: "", others[request], IsFlat(request)))
                .FirstOrDefault(one => one is not null);
            await (problem is null ? serve(http) : Problems.Of(new BadHttpRequestException(problem)).ExecuteAsync(http));
        }
    }

    /// <summary>Null if the route cannot read the form either, and will say why.</summary>
    private static async Task<IFormCollection?> TryReadFormAsync(HttpContext http)
    {
        try
        {
            return http.Request.HasFormContentType ? await http.Request.ReadFormAsync(http.RequestAborted) : null;
        }
        catch (Exception problem) when (problem is InvalidDataException or IOException or InvalidOperationException)
        {
            return null;
        }
    }
}
