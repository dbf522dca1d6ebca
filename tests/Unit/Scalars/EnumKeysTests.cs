using Picodata.Sql;
using Picodata.Sql.Types;
using Xunit;

namespace Picodata.Unit.Scalars;

/// <summary>Indexes over an enum rest on the order of these bytes.</summary>
public sealed class EnumKeysTests
{
    [Theory]
    [InlineData("first")]
    [InlineData("second")]
    [InlineData("last but one")]
    [InlineData("last")]
    [InlineData("anywhere")]
    public void A_new_key_lies_between_its_neighbours(string where)
    {
        var random = new Random(1);
        var keys = new List<byte[]>();
        int count = where is "first" or "last" or "anywhere" ? 6000 : 500;
        while (keys.Count < count)
        {
            int at = where switch
            {
                "first" => 0,
                "second" => Math.Min(1, keys.Count),
                "last but one" => Math.Max(0, keys.Count - 1),
                "last" => keys.Count,
                _ => random.Next(keys.Count + 1),
            };
            keys.Insert(at, EnumKeys.Between(keys.ElementAtOrDefault(at - 1), keys.ElementAtOrDefault(at)));
        }

        Assert.All(keys.Zip(keys.Skip(1)), pair => Assert.True(pair.First.AsSpan().SequenceCompareTo(pair.Second) < 0));
    }
}
