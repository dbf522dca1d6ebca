using System.Text;

namespace Picodata.Server;

/// <summary>The one reader of text files that people make: configurations, certificates, keys, passwords.</summary>
internal static class SavedText
{
    /// <summary>Stands for bytes that are not UTF-8. They do no harm in a comment, so the caller judges them.</summary>
    public const char Unreadable = '\uFFFD';

    /// <summary>Reads UTF-8 or UTF-16, with or without a byte order mark. All line ends become <c>\n</c>. Throws what opening the file throws.</summary>
    public static string Read(string file)
    {
        byte[] bytes = File.ReadAllBytes(file);
        Encoding unmarked = bytes switch
        {
            [not 0, 0, ..] => Encoding.Unicode,
            [0, not 0, ..] => Encoding.BigEndianUnicode,
            _ => Encoding.UTF8,
        };
        using var reader = new StreamReader(new MemoryStream(bytes), unmarked, detectEncodingFromByteOrderMarks: true);

        // files that were joined have a mark in front of each part; DOS ends a file with Ctrl-Z
        return reader.ReadToEnd().Replace("\r\n", "\n").Replace('\r', '\n').Replace("\n\uFEFF", "\n").TrimEnd('\u001A');
    }

    /// <summary>As <see cref="Read"/>, without the indentation that PEM gets in mail and on web pages. Blocks that were joined without a line end are parted.</summary>
    public static string ReadPem(string file) =>
        string.Join('\n', Read(file).Split('\n', StringSplitOptions.TrimEntries)).Replace("----------BEGIN", "-----\n-----BEGIN");

    /// <summary>A password without the line ends behind it. <see cref="ConfigException"/> when the file is not Unicode.</summary>
    public static string ReadPassword(string file)
    {
        string password = Read(file).TrimEnd('\n');
        return password.Contains(Unreadable) ? throw new ConfigException($"the password file '{file}' is not UTF-8: save it as UTF-8") : password;
    }
}
