namespace Picodata.Sql.Commands;

/// <summary>The families of commands that change the catalog.</summary>
internal sealed record DdlCommands(
    DdlRunner Runner, TableCommands Tables, MaterializedViewCommands Views, NamespaceCommands Namespaces, UserCommands Users,
    SystemCommands System);
