using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

internal sealed partial class AlterTable
{
    /// <summary>
    /// ORMs say <c>TYPE bigint USING id::bigint</c> also where no value changes. That is taken as the same change without USING, because
    /// USING rewrites the table, moves a spread table to the home, and is refused for some keys.
    /// </summary>
    private AlterTypeAction WithoutNeedlessUsing(AlterTypeAction change, ColumnDef column, SqlType type, int modifier)
    {
        bool isKey = table.Distribution.Columns.Contains(column.Ordinal) || table.PrimaryIndex?.Parts.Any(part => part.Ordinal == column.Ordinal) == true;
        bool keepsValues = (type.IsInteger && column.Type.IsInteger) || (modifier < 0 && (type == column.Type || (IsText(type) && IsText(column.Type))));
        Expr? value = change.Using is CastExpr cast && Sql.TypeNames.IsBuiltIn(cast.Type) && Sql.TypeNames.Resolve(cast.Type) == (type, modifier) ? cast.Operand : change.Using;
        bool widens = (type == SqlType.Int8 && column.Type.IsInteger)
            || (IsText(type) && IsText(column.Type) && (modifier < 0 || (column.TypeModifier >= 0 && modifier >= column.TypeModifier)));
        return (widens || (isKey && keepsValues)) && value is ColumnExpr { Parts: [var name] } && name == column.Name
            ? change with { Using = null } : change;

        static bool IsText(SqlType one) => one == SqlType.Text || one == SqlType.Varchar;
    }
}
