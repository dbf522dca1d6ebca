using System.Collections;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The rows of a <see cref="CarriedPortal"/>. Each is decoded when it is fetched. Used by one thread at a time.</summary>
internal sealed class CarriedRows(CarriedPortal portal, SqlType[] types, EvaluationContext evaluation) : IReadOnlyList<Datum[]>
{
    /// <summary>The row that was looked for last, and where its bytes begin.</summary>
    private (int Row, int Offset) position;

    public int Count => portal.RowCount;

    public Datum[] this[int index]
    {
        get
        {
            evaluation.RequireHome(when: portal.LacksRows);
            var row = new Datum[types.Length];
            Fragment.ReadRow(portal.Rows.Span[OffsetOf(index)..], types, row);
            return row;
        }
    }

    /// <summary>The portal without the rows that its client has fetched.</summary>
    public CarriedPortal After(int fetched) =>
        fetched == 0 ? portal : portal with { RowCount = Count - fetched, Rows = portal.Rows[OffsetOf(fetched)..] };

    public IEnumerator<Datum[]> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int OffsetOf(int index)
    {
        (int row, int start) = index < position.Row ? default : position;
        var reader = new MsgPackReader(portal.Rows.Span[start..]);
        for (; row < index; row++)
        {
            reader.Skip();
        }

        position = (index, start + reader.Position);
        return position.Offset;
    }
}
