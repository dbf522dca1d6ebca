using System.Buffers;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Xunit;

namespace Picodata.Unit.Scalars;

/// <summary>What a comparison with PostgreSQL does not show: binary input, stored bytes, and spellings that it refuses.</summary>
public sealed class ValueFormTests
{
    private static readonly TypeContext Context = TypeContext.Default;

    [Theory]
    [InlineData("timetz", "00:00:01+01", "00000000000F4240FFFFF1F0")]
    [InlineData("varbit", "101100111", "00000009B380")]
    [InlineData("inet", "192.0.2.7/24", "02180004C0000207")]
    [InlineData("cidr", "2001:db8::/32", "0320011020010DB8000000000000000000000000")]
    [InlineData("numeric", "-Infinity", "00000000F0000000")]
    public void Binary_forms_are_read_whole_or_refused(string type, string text, string hex)
    {
        TypeCodec codec = Codec(type);
        byte[] bytes = Convert.FromHexString(hex);
        Assert.Equal(text, codec.ToText(codec.ParseBinary(bytes, Context), Context));
        for (int length = 0; length < bytes.Length; length++)
        {
            Assert.Throws<DbException>(() => codec.ParseBinary(bytes.AsSpan(0, length), Context));
        }
    }

    [Theory]
    [InlineData("timetz", "01:00:01+01", "80000000000F42407FFFF1F0")]
    [InlineData("varbit", "111111101", "FE41")]
    [InlineData("inet", "192.0.2.7/24", "20C000020018C0000207")]
    public void Stored_forms_never_change(string type, string text, string hex)
    {
        var codec = (CustomCodec)Codec(type);
        var stored = new ArrayBufferWriter<byte>();
        codec.WriteStored(codec.ParseText(text, Context), stored);
        Assert.Equal(hex, Convert.ToHexString(stored.WrittenSpan));
        Assert.Equal(text, codec.ToText(codec.ReadStored(stored.WrittenSpan), Context));
    }

    [Theory]
    [InlineData("timestamptz", "Mon Jul 06 2026 12:00:00 GMT+0300", "2026-07-06 09:00:00+00")]
    [InlineData("timestamptz", "2026-07-06 12:00:00 UTC-0100", "2026-07-06 13:00:00+00")]
    [InlineData("timestamptz", "2026-07-06 12:00 WEST", "2026-07-06 11:00:00+00")]
    [InlineData("date", "inf", "infinity")]
    [InlineData("interval", "p1dt2h", "1 day 02:00:00")]
    [InlineData("interval", "1day2hours", "1 day 02:00:00")]
    public void Spellings_beyond_PostgreSQL_are_read_as_meant(string type, string text, string expected) =>
        Assert.Equal(expected, Codec(type).ToText(Codec(type).ParseText(text, Context), Context));

    [Theory]
    [InlineData(@"^\w+$", "Ёжик", "Ёж ик")]
    [InlineData("(?i)^[а-я]+$", "ПриВет", "Privet")]
    [InlineData(@"^(?<first>\p{Lu})\p{L}{1,300}\z", "Éa", "éa")]
    public void Patterns_know_the_letters_of_Unicode(string pattern, string matching, string other)
    {
        Assert.True(RegexPattern.IsMatch(matching, pattern));
        Assert.False(RegexPattern.IsMatch(other, pattern));
    }

    [Fact]
    public void A_pattern_with_more_states_than_are_kept_is_right_on_all_threads() => Parallel.For(0, 8, seed =>
    {
        string text = new(new Random(seed).GetItems("ab".AsSpan(), 3000));
        Assert.Equal(text[^16] == 'a', RegexPattern.IsMatch(text, "a[ab]{15}$"));
    });

    private static TypeCodec Codec(string type) => TypeCodec.For(SqlType.All.Single(known => known.Name == type));
}
