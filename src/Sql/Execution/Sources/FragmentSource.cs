using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A compiled <see cref="Plans.FragmentNode"/>.</summary>
/// <param name="Spaces">Of its spread tables.</param>
/// <param name="Brought">The state that has the rows that go with it (<see cref="TogetherSource"/>); null for none.</param>
/// <param name="Order">Null when any order will do.</param>
internal sealed record FragmentShape(uint[] Spaces, int? Brought, string Sql, Evaluator[] Values, SqlType[] ParameterTypes, SqlType[] Types, SortOrder? Order)
{
    /// <summary>The state that has the <see cref="ExchangeRun"/> whose rows it reads; null for none.</summary>
    public int? Exchange { get; init; }

    public Plans.FragmentKey? Key { get; init; }

    public bool UsesTimeZone { get; init; }
}

/// <summary>Rows of a fragment at all places: the others work while this instance does its own part.</summary>
internal sealed class FragmentSource(FragmentShape shape, ExecutionContext context) : RowSource(shape.Types.Length)
{
    /// <summary>One place's rows: the present one, and its sort keys.</summary>
    private sealed class Place(IndexCursor cursor)
    {
        public IndexCursor Cursor => cursor;

        public Datum[] Row { get; set; } = [];

        public Datum[] Keys { get; set; } = [];
    }

    private List<Place>? places;
    private Place? current;
    private long count;

    internal override bool RowsStay => true;

    public override bool MoveNext()
    {
        context.CheckCancelled();
        if (places is null)
        {
            Open();
            if (shape.Order is not null)
            {
                places!.FindAll(place => !Advance(place)).ForEach(Close);
            }
        }
        else if (shape.Order is not null && current is not null && !Advance(current))
        {
            Close(current);
        }

        current = shape.Order is null ? NextOfAny() : Least(shape.Order);
        Row = current?.Row ?? [];
        if (current is null)
        {
            return false;
        }

        context.Motion.Check(++count);
        return true;
    }

    private Place? NextOfAny()
    {
        while (places!.Count > 0)
        {
            if (Advance(places[0]))
            {
                return places[0];
            }

            Close(places[0]);
        }

        return null;
    }

    private Place? Least(SortOrder order)
    {
        Place? least = null;
        foreach (Place place in places!)
        {
            if (least is null || order.Compare(place.Keys, least.Keys) < 0)
            {
                least = place;
            }
        }

        return least;
    }

    private bool Advance(Place place)
    {
        if (!place.Cursor.MoveNext())
        {
            return false;
        }

        place.Row = new Datum[Width];
        Fragment.ReadRow(place.Cursor.Current, shape.Types, place.Row);
        if (shape.Order is not null)
        {
            place.Keys = shape.Order.KeysOf(place.Row, context);
        }

        return true;
    }

    private void Open()
    {
        Datum[] values = Array.ConvertAll(shape.Values, value => value.Evaluate([], context));
        string sql = FragmentSettings.Attach(shape.Sql, context.Evaluation.Types, shape.UsesTimeZone);
        var query = new Fragment(sql, shape.ParameterTypes, values) { Brought = shape.Brought is { } state ? (BroughtRows[])context.States[state]! : [] };
        if (shape.Exchange is { } exchange)
        {
            places = [.. ((ExchangeRun)context.States[exchange]!).Run(query).Select(cursor => new Place(cursor))];
            return;
        }

        byte[] fragment = query.ToBytes();
        SpreadTable[] tables = context.Spread?.FindAll(shape.Spaces) ?? [];
        IndexCursor Home() => context.Fragments!.Open(context.Transaction, fragment, context.Evaluation.Cancel);
        ShardAccess? only = shape.Key is { } key && context.Spread?.Find(key.Table.SpaceId) is { } keyed
            ? SpreadAccesses.Of(key, keyed, values)
            : null;
        IReadOnlyList<IndexCursor> cursors = tables.Length > 0 ? context.Spread!.Transaction.Run(tables, only, fragment, Home) : [Home()];
        places = [.. cursors.Select(cursor => new Place(cursor))];
    }

    private void Close(Place place)
    {
        place.Cursor.Dispose();
        places!.Remove(place);
    }

    internal override void Rescan() => Dispose();

    public override void Dispose()
    {
        places?.ForEach(place => place.Cursor.Dispose());
        (places, current, count) = (null, null, 0);
    }
}
