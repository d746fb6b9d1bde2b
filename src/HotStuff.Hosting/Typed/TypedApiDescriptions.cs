using System.Reflection;
using HotStuff.Typed;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace HotStuff.Hosting;

/// <summary>Adds the request id header and the error responses to the descriptions from which OpenAPI documents are generated.</summary>
internal sealed class TypedApiDescriptions : IApiDescriptionProvider
{
    private const int DefaultResponse = 0;

    // 409 is the status of a refusal, unless the application chooses another. The default response covers those.
    private static readonly int[] Errors = [400, 403, 409, 413, 500, 503];

    private readonly EmptyModelMetadataProvider _metadata = new();

    // After the providers of ASP.NET Core, which have negative orders.
    public int Order => 0;

    public void OnProvidersExecuting(ApiDescriptionProviderContext context)
    {
        foreach (var route in context.Results)
        {
            var action = route.ActionDescriptor as ControllerActionDescriptor;
            var method = action?.MethodInfo ?? route.ActionDescriptor.EndpointMetadata.OfType<MethodInfo>().FirstOrDefault();
            MethodBase?[] injected = [method, .. action?.ControllerTypeInfo.GetConstructors() ?? []];
            var types = injected.SelectMany(one => one?.GetParameters() ?? []).Select(parameter => parameter.ParameterType).ToList();
            if (types.Contains(typeof(RequestId)))
            {
                AddHeader(route);
                AddErrors(route, [422, .. Errors]);
            }
            else if (types.Contains(typeof(TypedClient)))
            {
                AddErrors(route, Errors);
            }
            else if (method?.Module == typeof(TypedApiDescriptions).Module)
            {
                AddErrors(route, []);
            }
        }
    }

    public void OnProvidersExecuted(ApiDescriptionProviderContext context)
    {
    }

    private void AddHeader(ApiDescription route)
    {
        // A controller's description lists the parameter as one of an unknown source.
        if (route.ParameterDescriptions.FirstOrDefault(one => one.ParameterDescriptor?.ParameterType == typeof(RequestId)) is { } unknown)
            route.ParameterDescriptions.Remove(unknown);
        route.ParameterDescriptions.Add(new ApiParameterDescription
        {
            Name = RequestId.Header,
            Source = BindingSource.Header,
            Type = typeof(string),
            ModelMetadata = _metadata.GetMetadataForType(typeof(string)),
        });
    }

    private void AddErrors(ApiDescription route, int[] statuses)
    {
        var listed = route.SupportedResponseTypes.Select(response => response.StatusCode).ToList();
        // OpenAPI assumes status 200 only for a route without any response.
        if (listed is [])
            route.SupportedResponseTypes.Add(new ApiResponseType { StatusCode = 200 });
        foreach (var status in statuses.Order().Append(DefaultResponse).Except(listed))
        {
            route.SupportedResponseTypes.Add(new ApiResponseType
            {
                StatusCode = status,
                IsDefaultResponse = status == DefaultResponse,
                Type = typeof(ProblemDetails),
                ModelMetadata = _metadata.GetMetadataForType(typeof(ProblemDetails)),
                ApiResponseFormats = [new ApiResponseFormat { MediaType = "application/problem+json" }],
            });
        }
    }
}
