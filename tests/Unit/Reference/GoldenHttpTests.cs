using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Reference;

/// <summary>The page of HTTP routes is written from the table that the server answers by, and from the types that it writes as JSON.</summary>
public sealed class GoldenHttpTests
{
    [Fact]
    public void The_page_of_HTTP_routes_is_current()
    {
        (string Title, IReadOnlyList<HttpRoute> Routes)[] sections =
            [("Monitoring", HttpRoutes.OfMonitoring), ("Picodata's routes", HttpRoutes.OfPicodata()), ("Further routes", HttpRoutes.Own()), ("The page", HttpRoutes.Files())];
        Assert.Equal(HttpRoutes.OfMonitoring.Concat(HttpRoutes.OfPage).Select(NameOf), sections.SelectMany(section => section.Routes).Select(NameOf));

        var text = new StringBuilder();
        foreach ((string title, IReadOnlyList<HttpRoute> routes) in sections)
        {
            text.Append($"\n## {title}\n\n| route | for | what it does |\n|---|---|---|\n");
            text.AppendJoin("", routes.Select(route => $"| `{NameOf(route)}` | {WhoMay(route.Access)} | {route.Purpose} |\n"));
        }

        text.Append("\n## Fields\n\n`[]` marks a list, `{}` a map, and `?` what may be null.\n");
        foreach (HttpRoute route in HttpRoutes.OfPage.Where(route => route.Gives is not null))
        {
            text.Append($"\n### {NameOf(route)}\n\n| in | fields |\n|---|---|\n");
            text.AppendJoin("", (route.Takes is null ? [] : Rows("request", route.Takes)).Concat(Rows("answer" + Unwrap(route.Gives!).Mark, Unwrap(route.Gives!).Element)).Distinct());
        }

        GeneratedPage.Check("http.md", text.ToString());
    }

    private static string NameOf(HttpRoute route) => $"{route.Method} {route.Path}";

    private static string WhoMay(RouteAccess access) => access switch
    {
        RouteAccess.Admin => "admin",
        RouteAccess.User or RouteAccess.Token => "users",
        _ => "anybody",
    };

    private static JsonTypeInfo Contract(Type type) => JsonSerializerOptions.Web.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private static (Type Element, string Mark) Unwrap(Type type) => Contract(type) switch
    {
        { Kind: JsonTypeInfoKind.Enumerable } list => (list.ElementType!, "[]"),
        { Kind: JsonTypeInfoKind.Dictionary } map => (map.ElementType!, "{}"),
        _ => (type, ""),
    };

    /// <summary>A row for an object, then those of the objects in it.</summary>
    private static IEnumerable<string> Rows(string place, Type type)
    {
        IList<JsonPropertyInfo> fields = Contract(type).Properties;
        return fields.Where(field => Contract(Unwrap(field.PropertyType).Element).Kind == JsonTypeInfoKind.Object)
            .SelectMany(field => Rows(field.Name + Unwrap(field.PropertyType).Mark, Unwrap(field.PropertyType).Element))
            .Prepend($"| {(place.StartsWith("answer", StringComparison.Ordinal) || place == "request" ? place : $"`{place}`")} | {string.Join(", ", fields.Select(Describe))} |\n");
    }

    private static string Describe(JsonPropertyInfo field) =>
        $"`{field.Name}{Unwrap(field.PropertyType).Mark}{(field.IsGetNullable ? "?" : "")}`" + (field.PropertyType.IsEnum ? $" ({string.Join(", ", Enum.GetNames(field.PropertyType))})" : "");
}
