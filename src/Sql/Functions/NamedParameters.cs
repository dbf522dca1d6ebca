using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Functions;

/// <summary>The built-in functions whose parameters have names and defaults: <c>make_interval(days => 3)</c>.</summary>
internal static class NamedParameters
{
    /// <summary>Each as <c>name</c>, or <c>name=default</c> with the default in its text form.</summary>
    private static string? Of(string function) => function switch
    {
        "make_interval" => "years=0 months=0 weeks=0 days=0 hours=0 mins=0 secs=0",
        "parse_ident" => "str strict=true",
        "make_date" => "year month day",
        "make_time" => "hour min sec",
        "make_timestamp" => "year month mday hour min sec",
        "make_timestamptz" => "year month mday hour min sec timezone",
        "jsonb_set" => "jsonb_in path replacement create_if_missing=true",
        "jsonb_set_lax" => "jsonb_in path replacement create_if_missing=true null_value_treatment=use_json_null",
        "jsonb_insert" => "jsonb_in path replacement insert_after=false",
        _ when function.StartsWith("jsonb_path_", StringComparison.Ordinal) => "target path vars={} silent=false",
        _ => null,
    };

    /// <summary>The call with its arguments by position, and the defaults among them. 42883 when the names do not fit.</summary>
    public static FunctionCallExpr Arrange(FunctionCallExpr call)
    {
        string? declared = Of(call.Name.Name);
        if (declared is null && call.ArgumentNames is null)
        {
            return call;
        }

        string[][] parameters = [.. (declared?.Split(' ') ?? []).Select(parameter => parameter.Split('='))];
        var arguments = new Expr?[Math.Max(parameters.Length, call.Arguments.Count)];
        for (int i = 0; i < call.Arguments.Count; i++)
        {
            string? name = call.ArgumentNames?[i];
            if (i > 0 && call.ArgumentNames is { } names && (name is null ? names[i - 1] is not null : names.Take(i).Contains(name)))
            {
                string message = name is null ? "positional argument cannot follow named argument" : $"argument name \"{name}\" used more than once";
                throw new DbException(SqlStates.SyntaxError, message, position: call.Arguments[i].Position);
            }

            int at = name is null ? i : Array.FindIndex(parameters, parameter => parameter[0] == name);
            arguments[at >= 0 && arguments[at] is null ? at : throw Undefined(call, declared)] = call.Arguments[i];
        }

        for (int i = 0; i < parameters.Length; i++)
        {
            arguments[i] ??= parameters[i] is [_, var text] ? new LiteralExpr(Datum.Text(text), SqlType.Unknown) : null;
        }

        Expr[] given = [.. arguments.OfType<Expr>()];
        return arguments.Take(given.Length).Contains(null) ? throw Undefined(call, declared) : call with { Arguments = given, ArgumentNames = null };
    }

    private static DbException Undefined(FunctionCallExpr call, string? declared) => new(
        SqlStates.UndefinedFunction,
        $"function {call.Name} with these arguments does not exist",
        hint: declared is null ? "Give the arguments by position." : $"Its parameters are: {declared.Replace(" ", ", ")}.",
        position: call.Position);
}
