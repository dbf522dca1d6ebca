using System.Text;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace Picodata.Sql.Functions;

/// <summary>
/// Makes a lexeme of a word: lower case, and for a language its Snowball stem. The stop words are the Snowball project's, as in PostgreSQL, so that
/// vectors that were made there are found here. Thread-safe.
/// </summary>
internal sealed class SearchDictionary(uint oid, string name, string stopWords, Func<string, string> stem)
{
    private const int LongestStemmed = 1000;

    private const string EnglishStopWords = """
        a about above after again against all am an and any are as at be because been before being below between both but by can did do
        does doing don down during each few for from further had has have having he her here hers herself him himself his how i if in into
        is it its itself just me more most my myself no nor not now of off on once only or other our ours ourselves out over own s same
        she should so some such t than that the their theirs them themselves then there these they this those through to too under until
        up very was we were what when where which while who whom why will with you your yours yourself yourselves
        """;

    private const string RussianStopWords = """
        а без более больше будет будто бы был была были было быть в вам вас вдруг ведь во вот впрочем все всегда всего всех всю вы где да
        даже два для до другой его ее ей ему если есть еще ж же за зачем здесь и из или им иногда их к как какая какой когда конечно кто
        куда ли лучше между меня мне много может можно мой моя мы на над надо наконец нас не него нее ней нельзя нет ни нибудь никогда ним
        них ничего но ну о об один он она они опять от перед по под после потом потому почти при про раз разве с сам свою себе себя сейчас
        со совсем так такой там тебя тем теперь то тогда того тоже только том тот три тут ты у уж уже хорошо хоть чего чем через что чтоб
        чтобы чуть эти этого этой этом этот эту я
        """;

    public static readonly SearchDictionary Simple = new(3765, "simple", "", word => word);
    public static readonly SearchDictionary English = new(13101, "english_stem", EnglishStopWords, word => Stem(new EnglishStemmer(), word));
    public static readonly SearchDictionary Russian = new(13103, "russian_stem", RussianStopWords, word => Stem(new RussianStemmer(), word.Replace('ё', 'е')));
    public static readonly SearchDictionary[] All = [Simple, English, Russian];

    private readonly HashSet<string> stops = ["", .. stopWords.Split()];

    /// <summary>Columns store it: it never changes.</summary>
    public uint Oid => oid;

    public string Name => name;

    /// <summary>Null for a stop word.</summary>
    public string? Lexize(string word)
    {
        string lower = word.ToLowerInvariant();
        return stops.Contains(lower) ? null : Encoding.UTF8.GetByteCount(word) > LongestStemmed ? lower : stem(lower);
    }

    private static string Stem(SnowballProgram stemmer, string word)
    {
        stemmer.SetCurrent(word);
        stemmer.Stem();
        return stemmer.Current;
    }
}
