namespace Picodata.Sql.Parsing;

/// <summary><c>BACKUP DATABASE name</c>.</summary>
public sealed record BackupDatabaseStatement(string Name) : Statement;

/// <summary><c>RESTORE DATABASE name FROM 'backup' [AS target]</c>.</summary>
public sealed record RestoreDatabaseStatement(string Name, string Backup, string Target) : Statement;

/// <summary>Parses the forms of BACKUP and RESTORE.</summary>
internal sealed class BackupParser(SqlParser sql)
{
    public Statement ParseBackup()
    {
        int position = sql.Position;
        sql.ExpectWord("backup");
        if (sql.AcceptWord("database"))
        {
            var backup = new BackupDatabaseStatement(sql.Name()) { Position = position };
            Refuse("BACKUP DATABASE", "to", "incremental", "option");
            return backup;
        }

        if (sql.AcceptWord("verify"))
        {
            return new BackupStatement(null, false) { Verified = sql.StringValue(), Position = position };
        }

        string? root = sql.AcceptWord("to") ? sql.StringValue() : null;
        return new BackupStatement(root, sql.AcceptWord("incremental")) { Position = position };
    }

    /// <summary>Parses what follows the word RESTORE.</summary>
    public Statement ParseRestore(int position) => sql.AcceptWord("database") ? ParseRestoreDatabase(position) : ParseStep(position);

    private RestoreDatabaseStatement ParseRestoreDatabase(int position)
    {
        string name = sql.Name();
        sql.ExpectWord("from");
        string backup = sql.StringValue(), target = sql.AcceptWord("as") ? sql.Name() : name;
        Refuse("RESTORE DATABASE", "option");
        return new RestoreDatabaseStatement(name, backup, target) { Position = position };
    }

    private RestoreStatement ParseStep(int position)
    {
        RestoreStep step =
            Enum.GetValues<RestoreStep>().Cast<RestoreStep?>().FirstOrDefault(one => sql.AcceptWord($"{one}".ToLowerInvariant()))
            ?? throw sql.ErrorAt(position, "SQL has only RESTORE DATABASE: for other restores, run `picodata restore`");
        var spaces = new List<uint>();
        if (step is not (RestoreStep.List or RestoreStep.Plan or RestoreStep.Stage or RestoreStep.Finish))
        {
            do
            {
                spaces.Add(uint.CreateSaturating(sql.SignedInteger()));
            }
            while (step is RestoreStep.Hold or RestoreStep.Release && sql.Accept(TokenKind.Comma));
        }

        string? backup = step == RestoreStep.Hold ? sql.StringValue() : null;
        return new RestoreStatement(step, spaces, backup) { Position = position };
    }

    private void Refuse(string statement, params string[] clauses)
    {
        int position = sql.Position;
        if (Array.Find(clauses, sql.AcceptWord) is { } clause)
        {
            throw sql.Unsupported(position, $"{statement} with {clause.ToUpperInvariant()}");
        }
    }
}
