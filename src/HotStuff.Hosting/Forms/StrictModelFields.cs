using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.AspNetCore.Mvc.ModelBinding.Binders;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.Extensions.Primitives;

namespace HotStuff.Hosting;

/// <summary>
/// Checks the <see cref="RequestFields"/> of each request that a controller or a page binds. As with invalid JSON, the model state gets
/// the error, and the parameter stays null. So an action that ignores the model state has nothing to send.
/// </summary>
internal sealed class StrictModelFields(IModelBinderProvider plain) : IModelBinderProvider
{
    public static void AddTo(IList<IModelBinderProvider> providers)
    {
        if (providers.OfType<ComplexObjectModelBinderProvider>().FirstOrDefault() is { } plain)
            providers.Insert(providers.IndexOf(plain), new StrictModelFields(plain));
    }

    public IModelBinder? GetBinder(ModelBinderProviderContext context) =>
        RequestFields.IsRecord(context.Metadata.ModelType) && plain.GetBinder(context) is { } binder ? new Binder(binder) : null;

    private sealed class Binder(IModelBinder plain) : IModelBinder
    {
        public async Task BindModelAsync(ModelBindingContext bindingContext)
        {
            var (state, errors) = (bindingContext.ModelState, bindingContext.ModelState.ErrorCount);
            await plain.BindModelAsync(bindingContext);
            if (!bindingContext.Result.IsModelSet)
                return;
            if (state.ErrorCount == errors && ProblemOf(bindingContext) is { } problem)
                state.TryAddModelError(bindingContext.ModelName, problem);
            if (state.ErrorCount == errors && !state.HasReachedMaxErrors)
                return;
            // A struct cannot stay null.
            bindingContext.Result = bindingContext.ModelMetadata.IsReferenceOrNullableType
                ? ModelBindingResult.Failed()
                : throw new BadHttpRequestException(state.Values.SelectMany(entry => entry.Errors).Last().ErrorMessage);
        }

        private static string? ProblemOf(ModelBindingContext context)
        {
            var (http, source, action) = (context.HttpContext.Request, context.BindingSource, context.ActionContext.ActionDescriptor);
            var route = context.ActionContext.RouteData.Values;
            var members = context.ModelMetadata.Properties.Concat(context.ModelMetadata.BoundConstructor?.BoundConstructorParameters ?? [])
                .Where(member => member.BindingSource is not null)
                .ToLookup(one => one.BinderModelName ?? one.Name, one => one.BindingSource, StringComparer.OrdinalIgnoreCase);
            IEnumerable<KeyValuePair<string, StringValues>> fields =
            [
                .. (http.HasFormContentType ? http.Form : FormCollection.Empty).Where(one => Takes(one.Key, BindingSource.Form)),
                .. http.Query.Where(one => Takes(one.Key, BindingSource.Query)),
                .. route.Where(one => Takes(one.Key, BindingSource.Path)).Select(one => Field(one.Key, $"{one.Value}")),
            ];
            var handlers = (action as CompiledPageActionDescriptor)?.HandlerMethods ?? [];
            var others = action.Parameters.Concat(action.BoundProperties).Concat(handlers.SelectMany(handler => handler.Parameters))
                .Where(one => one.ParameterType != context.ModelType)
                .SelectMany(one => RequestFields.NamesOf(one.BindingInfo?.BinderModelName ?? one.Name, one.ParameterType))
                .Concat(route.Keys)
                .Concat(handlers.Select(_ => "handler"));
            return new RequestFields(fields).Problem(context.ModelType, context.ModelName, others);

            bool Takes(string field, BindingSource from) =>
                members[field.Split('.', '[')[0]].FirstOrDefault(source)?.CanAcceptDataFrom(from) != false;

            static KeyValuePair<string, StringValues> Field(string name, string value) => new(name, value);
        }
    }
}
