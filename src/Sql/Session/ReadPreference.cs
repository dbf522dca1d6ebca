using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// <c>OPTION (READ_PREFERENCE = leader | replica | any)</c> of one statement, in place of the session's <c>read_preference</c>.
/// </summary>
internal static class ReadPreference
{
    private const string Option = "read_preference", Leader = "leader";

    /// <summary>True when statements ask for current rows, the session's preference being <paramref name="session"/>. What cannot be parsed says nothing.</summary>
    public static bool WantsCurrent(string sql, string session)
    {
        if (!sql.Contains(Option, StringComparison.OrdinalIgnoreCase))
        {
            return session == Leader;
        }

        try
        {
            return SqlParser.ParseScript(sql).Any(statement => (Of(statement, []) ?? session) == Leader);
        }
        catch (DbException)
        {
            return session == Leader;
        }
    }

    /// <summary>The statement's own preference, null when it has none; 22023 for what is none.</summary>
    /// <param name="parameters">Of the statement's run; empty before it: then a parameter asks for nothing yet.</param>
    public static string? Of(Statement statement, IReadOnlyList<Datum> parameters)
    {
        if (statement.OptionClause.Count == 0 || statement.OptionClause.FirstOrDefault(option => option.Name == Option) is not { } given)
        {
            return null;
        }

        string? value = given.Value switch
        {
            ColumnExpr word => word.Parts[^1].ToLowerInvariant(),
            LiteralExpr { Value.Kind: DatumKind.Text } text => text.Value.AsText.ToLowerInvariant(),
            ParameterExpr when parameters.Count == 0 => "any",
            ParameterExpr parameter => parameters[parameter.Number - 1] is { Kind: DatumKind.Text } text ? text.AsText.ToLowerInvariant() : null,
            _ => null,
        };
        return value is Leader or "replica" or "any" ? value : throw new DbException(SqlStates.InvalidParameterValue, "invalid value for 'read_preference': expected leader, replica or any", position: given.Position);
    }
}
