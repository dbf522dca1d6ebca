using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Xunit;

namespace Picodata.Unit.Scalars;

/// <summary>Immutable calls run in fragments, which get neither the time zone nor the styles of dates and intervals.</summary>
public sealed class ImmutableFunctionTests
{
    private const string Moment = "2026-01-02 20:00Z";

    private static readonly (string Type, string Text)[] Texts =
    [
        ("text", "day"), ("text", "%s"), ("text", "01/02/2026"), ("text", "Europe/Paris"), ("int4", "1"), ("date", "2026-01-02"),
        ("time", "20:00"), ("timetz", "20:00+01"), ("timestamp", Moment), ("timestamptz", Moment), ("interval", "6 months 1 hour"),
        ("_timestamptz", $"{{{Moment}}}"), ("_interval", "{1 day}"), ("daterange", "[2026-01-02,)"), ("tstzrange", $"[{Moment},)"),
        ("tstzmultirange", $"{{[{Moment},)}}"),
    ];

    private readonly (SqlType Type, Datum Value)[] samples =
    [
        .. from sample in Texts
           let type = SqlType.All.Single(type => type.Name == sample.Type)
           select (type, TypeCodec.For(type).ParseText(sample.Text, TypeContext.Default)),
    ];

    [Fact]
    public void No_immutable_call_depends_on_settings_that_fragments_lack()
    {
        var other = new TypeContext
        {
            TimeZone = SessionTimeZone.Fixed(9 * 3600),
            DateStyle = DateStyle.German,
            DateOrder = DateOrder.Dmy,
            IntervalStyle = IntervalStyle.Iso8601,
        };
        var dependent = Calls().Where(call => Answer(call, new TypeContext()) != Answer(call, other))
            .ToLookup(call => call.Function.Volatility, call => FunctionTable.Signature(call.Function.Name, call.Function.ArgumentTypes));

        Assert.Equal("", string.Join('\n', dependent[Volatility.Immutable].Distinct()));
        Assert.Contains("||(text, tstzrange)", dependent[Volatility.Stable]);
    }

    private static string Answer((ResolvedFunction Function, Datum[] Arguments) call, TypeContext settings)
    {
        try
        {
            Datum result = call.Function.Body!(call.Arguments, new EvaluationContext(settings));
            return result.IsNull ? "null" : TypeCodec.For(call.Function.ResultType).ToText(result, TypeContext.Default);
        }
        catch (DbException error)
        {
            return error.SqlState;
        }
    }

    /// <summary>Each function that is declared immutable and sees the settings, with up to three samples that it accepts.</summary>
    private IEnumerable<(ResolvedFunction Function, Datum[] Arguments)> Calls()
    {
        foreach (FunctionDef function in FunctionTable.BuiltIn.All.Concat(OperatorTable.All))
        {
            int count = function.Parameters.Count + (function.Variadic is null ? 0 : 1);
            if (function.Volatility != Volatility.Immutable || function is { Body: null, Factory: null } || count > 3)
            {
                continue;
            }

            foreach ((SqlType Type, Datum Value)[] given in Combinations(count))
            {
                ResolvedFunction? chosen = Resolve(function, [.. given.Select(one => one.Type)]);
                if (chosen is not null && chosen.ArgumentTypes.Zip(given).All(pair => Accepts(pair.First, pair.Second.Type)))
                {
                    yield return (chosen, [.. given.Select(one => one.Value)]);
                }
            }
        }
    }

    private static ResolvedFunction? Resolve(FunctionDef function, SqlType[] types)
    {
        try
        {
            Overloads.Choose([function], types, out ResolvedFunction? chosen);
            return chosen;
        }
        catch (DbException error) when (error.SqlState == SqlStates.DatatypeMismatch)
        {
            return null;
        }
    }

    private static bool Accepts(SqlType wanted, SqlType given) => wanted == given || (wanted == SqlType.Int8 && given == SqlType.Int4);

    private IEnumerable<(SqlType Type, Datum Value)[]> Combinations(int count) =>
        count == 0 ? [[]] : Combinations(count - 1).SelectMany(first => samples.Select(last => first.Append(last).ToArray()));
}
