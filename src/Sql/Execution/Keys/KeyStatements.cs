using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>A statement that a foreign key runs, with its parameters.</summary>
internal readonly record struct KeyCall(PlannedStatement Planned, Datum[] Parameters);

/// <summary>
/// The SQL that finds, deletes and changes children by the values of their key. Many values go into one statement as arrays,
/// so that the planner may use an index, and a table without one is read once for all of them.
/// </summary>
/// <param name="types">Of the values that are given.</param>
internal sealed class KeyStatements(ForeignKey key, TableDef child, SqlType[] types)
{
    /// <summary>Values in one statement. Its parameters have to fit a message to another replicaset.</summary>
    private const int MostValues = 100_000;

    private readonly Dictionary<(KeyEvent? Cause, Form Form), PlannedStatement> statements = [];
    private readonly SqlType[] wide = Array.ConvertAll(types, NarrowIntegers.Wide);

    private enum Form
    {
        One,
        Many,

        /// <summary>One key that has NULLs, which MATCH FULL refuses.</summary>
        WithNulls,
    }

    /// <summary>Queries for the children. A row has the key's values, then the child's <see cref="TableDef.RowKey"/>.</summary>
    public IEnumerable<KeyCall> Find(List<Datum[]> values) =>
        Calls(null, values.FindAll(one => !RowEquality.HasNull(one)))
            .Concat(values.Where(one => RowEquality.HasNull(one)).Select(one => new KeyCall(StatementOf(null, Form.WithNulls), one)));

    /// <summary>The writes of CASCADE, SET NULL and SET DEFAULT.</summary>
    public IEnumerable<KeyCall> Act(KeyBatch batch) =>
        Calls(batch.Kind, batch.NewValues is { } news ? [.. batch.Values.Zip(news, (old, now) => (Datum[])[.. old, .. now])] : batch.Values);

    private IEnumerable<KeyCall> Calls(KeyEvent? cause, List<Datum[]> values)
    {
        foreach (Datum[][] some in values.Chunk(MostValues))
        {
            yield return some is [var only]
                ? new KeyCall(StatementOf(cause, Form.One), only)
                : new KeyCall(StatementOf(cause, Form.Many), [.. some[0].Select((_, i) => Datum.Array(DatumArray.Of(wide[i % wide.Length], Array.ConvertAll(some, one => one[i]))))]);
        }
    }

    /// <param name="cause">Null for the query.</param>
    private PlannedStatement StatementOf(KeyEvent? cause, Form form)
    {
        if (!statements.TryGetValue((cause, form), out PlannedStatement? planned))
        {
            SqlType[] given = cause == KeyEvent.Updated && key.OnUpdate == KeyAction.Cascade ? [.. wide, .. wide] : wide;
            SqlType?[] declared = [.. form == Form.Many ? given.Select(SqlType.ArrayOf) : given];
            string text = Text(cause, form, given.Length);

            // no text of a client begins with a zero, so none gets a plan that is free of policies
            string cacheKey = $"\0{string.Join(',', declared.Select(type => type!.Oid))} {text}";
            statements.Add((cause, form), planned = new PlannedStatement(SqlParser.ParseStatement(text), declared, cacheKey) { IsOfKey = true });
        }

        return planned;
    }

    /// <param name="count">Number of parameters: the old values, then the new ones if there are any.</param>
    private string Text(KeyEvent? cause, Form form, int count)
    {
        bool isJoin = form == Form.Many && count > 1;
        string table = $"{Identifiers.Qualify(child.Schema, child.Name)} AS c";
        string given = $"unnest({List(Enumerable.Range(1, count), i => $"${i}")}) AS k({List(Enumerable.Range(1, count), i => $"v{i}")})";
        string where = string.Join(" AND ", key.Columns.Select(Condition));
        if (cause is null)
        {
            string columns = List(key.Columns.Concat(child.RowKey), ordinal => $"c.{Name(ordinal)}");
            return $"SELECT {columns} FROM {table}{(isJoin ? $", {given}" : "")} WHERE {where}";
        }

        KeyAction action = cause == KeyEvent.Deleted ? key.OnDelete : key.OnUpdate;
        if (action == KeyAction.Cascade && cause == KeyEvent.Deleted)
        {
            return $"DELETE FROM {table}{(isJoin ? $" USING {given}" : "")} WHERE {where}";
        }

        IEnumerable<string> assignments = (cause == KeyEvent.Deleted && key.SetColumns.Count > 0 ? key.SetColumns : key.Columns)
            .Select((ordinal, i) => $"{Name(ordinal)} = {(action == KeyAction.Cascade ? Value(wide.Length + i) : action == KeyAction.SetNull ? "NULL" : "DEFAULT")}");
        return $"UPDATE {table} SET {string.Join(", ", assignments)}{(isJoin ? $" FROM {given}" : "")} WHERE {where}";

        string Value(int place) => isJoin ? $"k.v{place + 1}" : $"${place + 1}";

        string Condition(int ordinal, int place)
        {
            // the parent's type says whether blanks at the end count
            string column = $"c.{Name(ordinal)}{(wide[place] == SqlType.Bpchar == (child.Columns[ordinal].Type == SqlType.Bpchar) ? "" : "::" + wide[place].Name)}";
            return form == Form.WithNulls ? $"{column} IS NOT DISTINCT FROM {Value(place)}" : form == Form.Many && !isJoin ? $"{column} = ANY($1)" : $"{column} = {Value(place)}";
        }
    }

    private string Name(int ordinal) => Identifiers.Quote(child.Columns[ordinal].Name);

    private static string List(IEnumerable<int> items, Func<int, string> text) => string.Join(", ", items.Select(text));
}
