using System.Text;
using Xunit;

namespace Picodata.Unit;

/// <summary>The bytes that editors, shells and Windows make of one text.</summary>
internal static class SavedForms
{
    public static TheoryData<string> Utf8 => ["plain", "crlf", "cr", "bom", "bom crlf", "no last line end"];

    public static TheoryData<string> Wide => ["utf-16le", "utf-16be", "utf-16le unmarked", "utf-16be unmarked", "utf-32"];

    public static TheoryData<string> Padded => ["empty lines behind", "ctrl-z"];

    public static byte[] Of(string text, string form)
    {
        string windows = text.Replace("\n", "\r\n");
        return form switch
        {
            "plain" => Encoding.UTF8.GetBytes(text),
            "crlf" => Encoding.UTF8.GetBytes(windows),
            "cr" => Encoding.UTF8.GetBytes(text.Replace('\n', '\r')),
            "bom" => Encoding.UTF8.GetBytes('\uFEFF' + text),
            "bom crlf" => Encoding.UTF8.GetBytes('\uFEFF' + windows),
            "no last line end" => Encoding.UTF8.GetBytes(text.TrimEnd('\n')),
            "empty lines behind" => Encoding.UTF8.GetBytes(text + "\n\n"),
            "ctrl-z" => Encoding.UTF8.GetBytes(windows + '\u001A'),
            "utf-16le" => Encoding.Unicode.GetBytes('\uFEFF' + windows),
            "utf-16be" => Encoding.BigEndianUnicode.GetBytes('\uFEFF' + windows),
            "utf-16le unmarked" => Encoding.Unicode.GetBytes(windows),
            "utf-16be unmarked" => Encoding.BigEndianUnicode.GetBytes(windows),
            "utf-32" => Encoding.UTF32.GetBytes('\uFEFF' + windows),
            _ => CodePagesEncodingProvider.Instance.GetEncoding(form)!.GetBytes(windows),
        };
    }
}
