using System.Security.Cryptography;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>What integrity control takes for a difference.</summary>
public sealed class IntegrityRulesTests
{
    [Fact]
    public async Task A_changed_definition_is_named_and_permitted_only_while_the_seal_is_open()
    {
        (string Change, string Entry)[] changes =
        [
            ("CREATE INDEX ON t (n)", "database: table t"),
            ("ALTER TABLE t ENABLE ROW LEVEL SECURITY", "database: table t"),
            ("ALTER SEQUENCE s INCREMENT 2", "database: sequence s"),
            ("CREATE OR REPLACE VIEW v AS SELECT 2 AS a", "database: view v"),
            ("ALTER TYPE e ADD VALUE 'b'", "database: enum e"),
            ("CREATE SCHEMA app", "database: schema app"),
            ("CREATE PROCEDURE p(int) AS $$DELETE FROM t WHERE id = $1$$", "procedure: procedure p"),
            ("ALTER USER u BYPASSRLS", "dbms: user u"),
        ];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("CREATE TABLE t (id int PRIMARY KEY, n int); CREATE SEQUENCE s; CREATE VIEW v AS SELECT 1 AS a");
        await server.RunAsync("CREATE TYPE e AS ENUM ('a'); CREATE USER u PASSWORD 'T0psecret'");
        var definitions = new SealedDefinitions((SqlEngine)server.Engine);
        DateTimeOffset end = DateTimeOffset.UnixEpoch.AddDays(1);
        foreach ((string change, string entry) in changes)
        {
            var seal = new SignedList(SignedList.Definitions, definitions.Read().Digests) { OpenUntil = end, Signer = "root" };
            await definitions.WriteAsync(seal.Sign(key), CancellationToken.None);
            await server.RunAsync(change);
            List<Difference> At(DateTimeOffset now) =>
                SealRules.Check(definitions.Read(), IntegrityDirectory.PublicPart(key), now).Differences;
            Assert.Empty(At(end.AddSeconds(-1)));
            Assert.Contains(At(end), found => found.Entry.StartsWith(entry, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void An_upgraded_list_lets_the_old_program_run_and_a_change_stays_until_a_renewal()
    {
        DirectoryInfo program = Directory.CreateTempSubdirectory("program-");
        try
        {
            string file = Path.Combine(program.FullName, "libcoreclr.so");
            File.WriteAllText(file, "new");
            var upgraded = new SignedList(SignedList.Files, FileDigests.OfProgram(program.FullName)) { Serial = 2 };
            File.WriteAllText(file, "old");
            var running = new FileCheck(program.FullName, []);
            Assert.Empty(running.Run(new SignedList(SignedList.Files, FileDigests.OfProgram(program.FullName))));
            Assert.Empty(running.Run(upgraded));
            Assert.Single(new FileCheck(program.FullName, []).Run(upgraded));

            File.WriteAllText(file, "bad");
            Assert.Single(running.Run(upgraded));
            File.WriteAllText(file, "old");
            Assert.Single(running.Run(upgraded));
            Assert.Empty(running.Run(upgraded with { Serial = 3 }));
        }
        finally
        {
            program.Delete(recursive: true);
        }
    }
}
