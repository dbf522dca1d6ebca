using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The parameters of a view, and its comment. Kept in the view's row as [{name: value}, comment].</summary>
public sealed record ViewOptions(IReadOnlyList<(string Name, string Value)> Parameters, string? Comment)
{
    public static readonly ViewOptions None = new([], null);

    /// <summary><c>local</c>, <c>cascaded</c> or null.</summary>
    public string? CheckOption => Parameters.FirstOrDefault(parameter => parameter.Name == "check_option").Value;

    /// <summary>Its tables are reached with the rights and policies of who runs the statement.</summary>
    public bool IsInvoker => Parameters.Contains(("security_invoker", "true"));

    /// <summary>No condition of the statement looks at a row that the view leaves out.</summary>
    public bool IsBarrier => Parameters.Contains(("security_barrier", "true"));

    /// <summary>These options with parameters set or removed; 22023 for a wrong name or value.</summary>
    internal ViewOptions With(IReadOnlyList<(string Name, string? Value)> changes, bool isReset)
    {
        if (changes.DistinctBy(change => change.Name).Count() < changes.Count)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "a parameter of the view is specified more than once");
        }

        IEnumerable<(string, string)> kept = Parameters.Where(parameter => changes.All(change => change.Name != parameter.Name));
        return this with { Parameters = [.. kept, .. isReset ? [] : changes.Select(change => (change.Name, Checked(change.Name, change.Value?.ToLowerInvariant())))] };
    }

    /// <summary>pg_class.reloptions.</summary>
    internal Datum AsArray() =>
        Parameters.Count == 0 ? Datum.Null : Datum.Array(DatumArray.Of(SqlType.Text, [.. Parameters.Select(parameter => Datum.Text($"{parameter.Name}={parameter.Value}"))]));

    internal void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(2);
        row.WriteMapHead(Parameters.Count);
        foreach ((string name, string value) in Parameters)
        {
            row.WriteString(name);
            row.WriteString(value);
        }

        TableExtras.WriteNullable(row, Comment);
    }

    internal static ViewOptions Read(ref MsgPackReader row)
    {
        row.ReadArrayHead();
        var parameters = new (string, string)[row.ReadMapHead()];
        for (int i = 0; i < parameters.Length; i++)
        {
            parameters[i] = (row.ReadString(), row.ReadString());
        }

        return new ViewOptions(parameters, TableExtras.ReadNullable(ref row));
    }

    private static string Checked(string name, string? value) => name switch
    {
        "security_invoker" or "security_barrier" => StorageParameters.IsOn(name, value) ? "true" : "false",
        "check_option" when value is "local" or "cascaded" => value,
        "check_option" => throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for option \"check_option\": {value}", "Valid values are local and cascaded."),
        _ => throw StorageParameters.Unknown(name),
    };
}
