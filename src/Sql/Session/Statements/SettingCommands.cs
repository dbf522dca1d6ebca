using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Runs SET, SHOW and RESET, and gives functions the same view of the session's settings.</summary>
internal sealed class SettingCommands(
    SqlEngine engine, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, PendingNotices notices,
    TransactionControl control, DirectAdmission? direct) : ISettingsAccess
{
    private static readonly ResultColumn[] ShowAllColumns =
        [new("name", SqlType.Text), new("setting", SqlType.Text), new("description", SqlType.Text)];

    public static ResultColumn[] ColumnsOf(ShowStatement show) =>
        show.Name == "all" ? ShowAllColumns : [new ResultColumn(SettingDef.TryFind(show.Name)?.Name ?? show.Name, SqlType.Text)];

    string? ISettingsAccess.Get(string name)
    {
        RequireKnown(name);
        return settings.TryGet(name) is null ? null : ShowValue(name);
    }

    void ISettingsAccess.Set(string name, string? value, bool isLocal) => ChangeSetting(name, value, isLocal);

    public string Set(SetStatement set)
    {
        bool isLocal = set.Scope == SetScope.Local;
        if (isLocal && !transaction.IsInAnyBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "SET LOCAL can only be used in transaction blocks");
        }

        string? value = set.Values.Count == 0 ? null : SettingLists.Join(set.Name, set.Values);
        ChangeSetting(set.Name, value, isLocal);
        return "SET";
    }

    /// <summary>Runs SET TRANSACTION and SET SESSION CHARACTERISTICS.</summary>
    public string SetTransaction(SetTransactionStatement set)
    {
        if (set.IsSession)
        {
            SetDefaultModes(set.Modes);
        }
        else
        {
            control.SetModes(set.Modes, true);
        }

        return "SET";
    }

    public UtilityResult Show(ShowStatement show)
    {
        RequireKnown(show.Name);
        if (show.Name == "all")
        {
            return new UtilityResult(
                "SHOW", ShowAllColumns,
                [.. SettingDef.Listed.Select(
                    setting => new[] { Datum.Text(setting.Name), Datum.Text(ShowValue(setting.Name)), Datum.Text(setting.Description) })]);
        }

        string value = ShowValue(show.Name);
        return new UtilityResult("SHOW", ColumnsOf(show), [[Datum.Text(value)]]);
    }

    /// <summary>A setting as SHOW prints it; those of the transaction come from the transaction.</summary>
    public string ShowValue(string name) => name.ToLowerInvariant() switch
    {
        "transaction_isolation" => transaction.Modes.IsolationName,
        "transaction_read_only" => transaction.IsReadOnly ? "on" : "off",
        "transaction_deferrable" => transaction.Modes.IsDeferrable ? "on" : "off",
        "lc_collate" => SystemViews.CollationRows.LibcNameOf(transaction.Catalog.Catalog.Database.Collation),
        NamedTransactions.LimitParameter or "max_connections" => engine.Parameter(name).AsInt.ToString(CultureInfo.InvariantCulture),
        _ => settings.Show(name),
    };

    public string Reset(string name)
    {
        ChangeSetting(name, null, false);
        return "RESET";
    }

    /// <summary>A rented session lacks the settings that its client's profile leaves out.</summary>
    private void RequireKnown(string name) =>
        evaluation.RequireHome(when: evaluation.IsAway && (name == "all" || !SettingDef.IsKnownEverywhere(name)));

    /// <summary>Changes a setting for SET and set_config, and tells the client when that has no effect.</summary>
    private void ChangeSetting(string name, string? value, bool isLocal)
    {
        if (ModeOf(name, value) is { } mode)
        {
            control.SetModes(mode, false);
            return;
        }

        if (value is not null && name == SessionPath.Setting && SessionPath.Split(value) is null)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue, $"invalid value for parameter \"{name}\": \"{value}\"", "List syntax is invalid.");
        }

        RequireKnown(name);
        if (SessionIdentity.Keeps(name))
        {
            direct?.AdmitRoleChange();
        }

        settings.Set(name, value, isLocal);
        if (value is null || SettingDef.TryFind(name) is not { } setting)
        {
            return;
        }

        string now = settings.Get(setting.Name);
        if (setting.WithoutEffect is { } reason && now != setting.Default)
        {
            notices.Tell($"parameter \"{setting.Name}\" has no effect here: {reason}");
        }
        else if (setting.IsOfAdmin && now != setting.Normalize(value))
        {
            notices.Add(
                NoticeSeverity.Warning, SqlStates.Warning, $"parameter \"{setting.Name}\" stays \"{now}\": only admin can change it");
        }
        else if (setting.Name == "seed")
        {
            evaluation.Seed(Functions.MathFunctions.Seeded(double.Parse(now, CultureInfo.InvariantCulture)));
        }
    }

    /// <summary>The modes that a setting of the current transaction stands for; null for other settings.</summary>
    private static TransactionModes? ModeOf(string name, string? value) => SettingDef.TryFind(name) switch
    {
        { Name: "transaction_isolation" } setting => new(setting.Normalize(value ?? setting.Default), null, null),
        { Name: "transaction_read_only" } setting => new(null, setting.Normalize(value ?? setting.Default) == "on", null),
        { Name: "transaction_deferrable" } setting => new(null, null, setting.Normalize(value ?? setting.Default) == "on"),
        _ => null,
    };

    private void SetDefaultModes(TransactionModes modes)
    {
        if (modes.Isolation is { } level)
        {
            settings.Set("default_transaction_isolation", level, false);
        }

        if (modes.IsReadOnly is { } isOnly)
        {
            settings.Set("default_transaction_read_only", isOnly ? "on" : "off", false);
        }

        if (modes.IsDeferrable is { } isDeferrable)
        {
            settings.Set("default_transaction_deferrable", isDeferrable ? "on" : "off", false);
        }
    }
}
