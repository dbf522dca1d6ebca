using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Owners report the size of a table in the background, so their answer can arrive while a statement is planned.</summary>
public sealed class LateEstimateTests
{
    [Fact]
    public async Task A_plan_for_a_guessed_size_is_made_again()
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await using SqlClient client = new(bench.Session());
        await client.RunAsync("create table t (id int primary key, v int)");
        shards!.Spread(bench.Engine.SpreadTables);

        long withoutGuess = await CountPlansAsync("known", guess: 9);

        Assert.Equal(withoutGuess + 1, await CountPlansAsync("guessed", guess: 100_000));

        async Task<long> CountPlansAsync(string name, long guess)
        {
            (shards.RowsElsewhere, shards.Planning) = (guess, () => shards.RowsElsewhere = 9);
            long before = bench.Engine.Options.Counters[SqlEvent.PlanMade];
            await client.RunAsync($"prepare {name} as select count(*) as {name} from t");
            for (int run = 0; run < 4; run++)
            {
                await client.RunAsync($"execute {name}");
            }

            return bench.Engine.Options.Counters[SqlEvent.PlanMade] - before;
        }
    }
}
