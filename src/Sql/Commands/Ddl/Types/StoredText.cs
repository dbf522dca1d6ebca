using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>A piece of SQL that the catalog keeps as text, and that may name types or have literals of them.</summary>
/// <param name="What">As errors name it: <c>view v</c>. The texts of one policy have the same.</param>
/// <param name="Bind">Binds it by the catalog of the binder.</param>
/// <param name="Put">Writes another text in its place; null drops what it belongs to. Works on the catalog as it is then.</param>
internal sealed record StoredText(string What, string Text, Action<Binder> Bind, Action<string?> Put)
{
    /// <summary>The table or view that it belongs to. Null for the text of a domain, a function or a trigger.</summary>
    public Relation? Relation { get; init; }

    /// <summary>All that the catalog has now.</summary>
    public static IEnumerable<StoredText> All(DdlContext context)
    {
        StackGuard.Check();
        return [
            .. context.Catalog.Relations.OfType<TableDef>().OrderBy(table => table.Oid).SelectMany(
                table => OfColumns(context, table).Concat(OfRules(context, table)).Concat(OfIndexes(context, table)),
                (table, text) => text with { Relation = table }),
            .. context.Catalog.StoredQueries.Select(view => OfView(context, view) with { Relation = view }),
            .. context.Catalog.UserTypes.OfType<DomainType>().SelectMany(domain => OfDomain(context, domain)),
            .. FunctionMembers.Texts(context),
        ];
    }

    /// <summary>What it says of types; null when it cannot be bound.</summary>
    public TypeUses? Uses(DdlContext context)
    {
        var uses = new TypeUses();
        return TryBind(context.BinderOfTexts(new BindOptions { TypeUses = uses })) ? uses : null;
    }

    /// <summary>False when it cannot be bound. The binder has then noted what it has met before the error.</summary>
    public bool TryBind(Binder binder)
    {
        try
        {
            Bind(binder);
            return true;
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return false;
        }
    }

    private static TableDef Locked(DdlContext context, TableDef table)
    {
        context.Writer.LockTable(table.SpaceId, Storage.TableLockMode.Exclusive);
        return (TableDef)context.Catalog.FindRelation(table.Oid)!;
    }

    private static IEnumerable<StoredText> OfColumns(DdlContext context, TableDef table)
    {
        foreach (ColumnDef column in table.Columns)
        {
            if (column.DefaultText is { } text)
            {
                yield return new StoredText(
                    $"default value for column {column.Name} of table {table.Name}", text,
                    binder => binder.BindConstantExpression(SqlParser.ParseExpression(text), column.Type),
                    changed => PutColumn(column.Ordinal, old => old with { DefaultText = changed }));
            }

            if (column.GeneratedText is { } generated)
            {
                yield return new StoredText(
                    $"column {column.Name} of table {table.Name}", generated,
                    binder => binder.BindGenerated(table, Binder.TableSource(table).Range, column),
                    changed => PutColumn(column.Ordinal, changed is null ? null : old => old with { GeneratedText = changed }));
            }
        }

        void PutColumn(int ordinal, Func<ColumnDef, ColumnDef>? change)
        {
            StackGuard.Check();
            TableDef now = Locked(context, table);
            if (change is null)
            {
                AlterTable.DropColumn(context, now, now.Columns[ordinal].Name);
                return;
            }

            context.PutTable(now, now.Name, [.. now.Columns.Select(column => column.Ordinal == ordinal ? change(column) : column)]);
        }
    }

    private static IEnumerable<StoredText> OfRules(DdlContext context, TableDef table)
    {
        foreach (CheckDef check in table.Checks)
        {
            yield return new StoredText(
                $"constraint {check.Name} on table {table.Name}", check.Text,
                binder => binder.BindTableExpression(SqlParser.ParseExpression(check.Text), Binder.TableSource(table).Range, SqlType.Bool),
                changed => PutExtras(extras => extras with { Checks = Exchange(extras.Checks, one => one.Name == check.Name, one => changed is null ? null : one with { Text = changed }) }));
        }

        foreach (PolicyDef policy in table.RowSecurity.Policies)
        {
            if (policy.Using is not null)
            {
                yield return OfPolicy(policy, policy.Using, (old, changed) => old with { Using = changed });
            }

            if (policy.Check is not null)
            {
                yield return OfPolicy(policy, policy.Check, (old, changed) => old with { Check = changed });
            }
        }

        StoredText OfPolicy(PolicyDef policy, string text, Func<PolicyDef, string, PolicyDef> change) => new(
            $"policy {policy.Name} on table {table.Name}", text,
            binder => binder.BindPolicy(text, policy.TableName, Binder.TableSource(table).Range),
            changed => PutExtras(extras => extras with
            {
                Security = extras.Security with { Policies = Exchange(extras.Security.Policies, one => one.Name == policy.Name, one => changed is null ? null : change(one, changed)) },
            }));

        void PutExtras(Func<TableExtras, TableExtras> change) => context.PutExtras(Locked(context, table).SpaceId, change(context.State.ExtrasOf(table.SpaceId)));
    }

    private static IEnumerable<StoredText> OfIndexes(DdlContext context, TableDef table)
    {
        return table.AllIndexes.SelectMany(index => index.Definition.Texts.Distinct().Select(text => new StoredText(
            $"index {index.Name}", text,
            binder => binder.BindIndexExpression(SqlParser.ParseExpression(text), Binder.TableSource(table).Range, text == index.Definition.Predicate),
            changed => Put(index.Oid, text, changed))));

        void Put(uint oid, string text, string? changed)
        {
            TableDef now = Locked(context, table);
            TableIndex index = now.AllIndexes.First(one => one.Oid == oid);
            if (changed is null)
            {
                DropDdl.Delete(context, now, index);
                return;
            }

            IndexDdl.PutOptions(context, now, index.Storage.Id, index.Options with { Definition = index.Definition.WithTexts(old => old == text ? changed : old) });
        }
    }

    private static T[] Exchange<T>(IEnumerable<T> items, Predicate<T> isMeant, Func<T, T?> change)
        where T : class => [.. items.Select(item => isMeant(item) ? change(item) : item).OfType<T>()];

    private static StoredText OfView(DdlContext context, ViewDef view) => new(
        $"{view.Word} {view.Name}", view.Text,
        binder =>
        {
            IReadOnlyList<ResultColumn> results = binder.Bind(new QueryStatement(SqlParser.ParseQuery(view.Text))).ResultColumns!;
            if (!results.Select(column => NarrowIntegers.Wide(column.Type)).SequenceEqual(view.Columns.Select(column => NarrowIntegers.Wide(column.Type))))
            {
                throw new DbException(SqlStates.InvalidTableDefinition, $"{view.Word} {view.Name} would have different columns");
            }
        },
        changed =>
        {
            if (changed is null)
            {
                DropDdl.DropView(context, view, isCascade: true);
            }
            else
            {
                ViewDdl.PutText(context, view, changed);
            }
        });

    private static IEnumerable<StoredText> OfDomain(DdlContext context, DomainType domain)
    {
        SqlType values = DomainType.BaseOf(domain.Type);
        if (domain.Row.DefaultText is { } text)
        {
            yield return new StoredText(
                $"default value for type {domain.DisplayName}", text,
                binder => binder.BindConstantExpression(SqlParser.ParseExpression(text), values),
                changed => TypeDdl.Put(context, TypeDdl.Current(context, domain).Row with { DefaultText = changed }));
        }

        foreach ((_, CheckDef check) in domain.Row.Checks)
        {
            yield return new StoredText(
                $"constraint {check.Name} of type {domain.DisplayName}", check.Text,
                binder => binder.BindDomainCheck(SqlParser.ParseExpression(check.Text), new BoundLocal(values)),
                changed => TypeDdl.Put(context, DomainDdl.WithCheck((DomainType)TypeDdl.Current(context, domain), check.Name, old => changed is null ? null : old with { Text = changed })));
        }
    }
}
