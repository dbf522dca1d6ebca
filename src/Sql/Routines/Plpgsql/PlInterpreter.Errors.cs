using System.Text;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql.Routines;

// RAISE, EXCEPTION and GET DIAGNOSTICS.
internal sealed partial class PlInterpreter
{
    /// <summary>What the innermost WHEN that runs has caught.</summary>
    private DbException? caught;

    /// <summary>An error takes back what the block has done to the database. Variables keep their values.</summary>
    private Flow RunCatching(PlBlock block)
    {
        string savepoint = Session.BeginSubtransaction();
        (DbException? failure, bool isDone) = (null, false);
        try
        {
            Flow flow = RunAll(block.Body);
            isDone = true;
            return flow;
        }
        catch (DbException error) when (CatchOf(block, error) is not null)
        {
            Session.Evaluation.RequireHome(when: !DataErrors.AreSameEverywhere(error));
            failure = RoutineErrors.Within(error, Where);
        }
        finally
        {
            Session.EndSubtransaction(savepoint, takesBack: !isDone);
        }

        (frame.Types[block.ErrorSlot], frame.Types[block.ErrorSlot + 1]) = (Text, Text);
        (frame.Values[block.ErrorSlot], frame.Values[block.ErrorSlot + 1]) = (Datum.Text(failure.SqlState), Datum.Text(failure.Message));
        (DbException? outer, caught, current) = (caught, failure, block);
        try
        {
            return RunAll(CatchOf(block, failure)!.Body);
        }
        finally
        {
            caught = outer;
        }
    }

    private static PlCatch? CatchOf(PlBlock block, DbException error) => block.Catches.FirstOrDefault(when => when.States.Any(state => PlConditions.Catches(state, error)));

    private void Raise(PlRaise raise)
    {
        if (raise is { Condition: null, Format: null, Options.Count: 0 })
        {
            throw caught is null ? new DbException(SqlStates.StackedDiagnosticsAccessedWithoutActiveHandler, "RAISE without parameters cannot be used outside an exception handler") : RoutineErrors.Within(caught, null);
        }

        Dictionary<string, string> said = OptionsOf(raise);
        string? condition = said.GetValueOrDefault("errcode");
        string state = condition is not null ? PlConditions.StatesOf(condition).First()
            : raise.Level switch { "exception" => SqlStates.RaiseException, "warning" => SqlStates.Warning, _ => SqlStates.SuccessfulCompletion };
        (string message, string? detail, string? hint) = (said.GetValueOrDefault("message") ?? condition ?? state, said.GetValueOrDefault("detail"), said.GetValueOrDefault("hint"));
        if (raise.Level != "exception")
        {
            Session.Notify(new Notice(Enum.Parse<NoticeSeverity>(raise.Level, ignoreCase: true), state, message, detail, hint));
            return;
        }

        throw new DbException(state == SqlStates.SuccessfulCompletion ? SqlStates.RaiseException : state, message, detail, hint)
        {
            IsOfRows = true,
            SchemaName = said.GetValueOrDefault("schema"),
            TableName = said.GetValueOrDefault("table"),
            ColumnName = said.GetValueOrDefault("column"),
            DataTypeName = said.GetValueOrDefault("datatype"),
            ConstraintName = said.GetValueOrDefault("constraint"),
        };
    }

    /// <summary>Those of USING, with the condition and the message that stand before it.</summary>
    private Dictionary<string, string> OptionsOf(PlRaise raise)
    {
        var said = new Dictionary<string, string>();
        if (raise.Condition is not null)
        {
            said["errcode"] = raise.Condition;
        }

        if (raise.Format is not null)
        {
            said["message"] = Format(raise.Format, raise.Arguments);
        }

        foreach ((string name, RoutineSql value) in raise.Options)
        {
            if (!said.TryAdd(name, TextOf(value) ?? throw new DbException(SqlStates.NullValueNotAllowed, "RAISE statement option cannot be null")))
            {
                throw new DbException(SqlStates.SyntaxError, $"RAISE option already specified: {name.ToUpperInvariant()}");
            }
        }

        return said;
    }

    private string Format(string format, IReadOnlyList<RoutineSql> arguments)
    {
        var message = new StringBuilder();
        for (int i = 0, next = 0; i < format.Length; i++)
        {
            if (format[i] != '%')
            {
                message.Append(format[i]);
            }
            else
            {
                message.Append(format.AsSpan(i).StartsWith("%%") ? format[++i].ToString() : TextOf(arguments[next++]) ?? "<NULL>");
            }
        }

        return message.ToString();
    }

    /// <summary>A value as a client would see it; null for NULL.</summary>
    private string? TextOf(RoutineSql expression) =>
        frame.Evaluate(expression) is ({ IsNull: false } value, var type) ? TypeCodec.For(value.Kind == DatumKind.Record ? SqlType.Record : type).ToText(value, Session.Evaluation.Types) : null;

    private void Diagnose(PlDiagnostics diagnostics)
    {
        if (diagnostics.IsStacked && caught is null)
        {
            throw new DbException(SqlStates.StackedDiagnosticsAccessedWithoutActiveHandler, "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
        }

        foreach ((PlTarget target, string item) in diagnostics.Items)
        {
            Assign(target, item == "row_count" ? Datum.Int(rowCount) : Datum.Text(TextItem(item) ?? ""), item == "row_count" ? SqlType.Int8 : SqlType.Text);
        }
    }

    private string? TextItem(string item)
    {
        StackGuard.Check();
        return item switch
        {
            "pg_context" => caller is null ? Where : $"{Where}\n{caller.TextItem(item)}",
            "returned_sqlstate" => caught!.SqlState,
            "message_text" => caught!.Message,
            "pg_exception_detail" => caught!.Detail,
            "pg_exception_hint" => caught!.Hint,
            "pg_exception_context" => caught!.Where,
            "column_name" => caught!.ColumnName,
            "constraint_name" => caught!.ConstraintName,
            "pg_datatype_name" => caught!.DataTypeName,
            "table_name" => caught!.TableName,
            _ => caught!.SchemaName,
        };
    }
}
