using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Picodata.Server;

/// <summary>
/// Where log lines go: standard error, a file (<c>file:PATH</c> or a bare path; reopened on SIGHUP so that it can be
/// rotated), a command's input (<c>pipe:COMMAND</c>, <c>| COMMAND</c>), or the system's log (<c>syslog:</c>). Thread-safe; a line is written whole. Several processes may write to one file.
/// </summary>
internal sealed class LogDestination : IDisposable
{
    /// <summary>Severity of syslog for what is not an alarm.</summary>
    public const int Informational = 6;

    private readonly Lock gate = new();
    private readonly string? path;
    private readonly Process? process;
    private readonly SyslogSocket? syslog;
    private readonly PosixSignalRegistration? hangup;
    private Stream stream;
    private bool isTorn;

    private LogDestination(Stream stream, string? path = null, Process? process = null, SyslogSocket? syslog = null)
    {
        this.stream = stream;
        this.path = path;
        this.process = process;
        this.syslog = syslog;
        if (path is not null)
        {
            hangup = Hangup.Hear(Reopen);
        }
    }

    /// <summary>Gets the message when a file cannot be reopened. Null: the message is written as a line.</summary>
    public Action<string>? ReopenFailed { get; set; }

    /// <param name="parameter">Whose value it is, for errors.</param>
    /// <param name="text">Null or empty: standard error.</param>
    public static LogDestination Open(string parameter, string? text)
    {
        const string system = "syslog:";
        if (string.IsNullOrEmpty(text))
        {
            return new LogDestination(Console.OpenStandardError());
        }

        if (text.StartsWith(system, StringComparison.Ordinal))
        {
            return new LogDestination(Stream.Null, syslog: new SyslogSocket(parameter, text[system.Length..]));
        }

        string? command = text.StartsWith("pipe:", StringComparison.Ordinal) ? text["pipe:".Length..]
            : text.StartsWith('|') ? text[1..]
            : null;
        if (command is not null)
        {
            Process shell = Hangup.Start(new ProcessStartInfo("/bin/sh", ["-c", $"umask {Convert.ToString(FileRights.Given, 8)}; {command.Trim()}"]) { RedirectStandardInput = true });
            return new LogDestination(shell.StandardInput.BaseStream, process: shell);
        }

        string written = text.StartsWith("file:", StringComparison.Ordinal) ? text["file:".Length..] : text;
        string file = Path.GetFullPath(ConfigPath.Expand(parameter, written.Trim(), Environment.GetEnvironmentVariable));
        return new LogDestination(OpenFile(file), file);
    }

    /// <summary>Null when the line was written, else why it was not: the disk is full, the reader is gone. The next line is tried all the same.</summary>
    /// <param name="severity">For syslog.</param>
    public string? TryWriteLine(string line, int severity = Informational)
    {
        lock (gate)
        {
            try
            {
                if (syslog is not null)
                {
                    syslog.Send(line, severity);
                    return null;
                }

                byte[] bytes = Encoding.UTF8.GetBytes(isTorn ? $"\n{line}\n" : line + "\n");
                isTorn = true;
                stream.Write(bytes);
                stream.Flush();
                isTorn = false;
                return null;
            }
            catch (Exception refused) when (refused is IOException or ObjectDisposedException)
            {
                return refused.Message;
            }
        }
    }

    public void Dispose()
    {
        hangup?.Dispose();
        lock (gate)
        {
            syslog?.Dispose();
            try
            {
                stream.Dispose();
            }
            catch (IOException)
            {
                // what it still held is lost with its reader
            }
        }

        process?.WaitForExit(TimeSpan.FromSeconds(2));
        process?.Dispose();
    }

    /// <summary>For appending in the sense of the system: whoever writes, writes behind what others have written.</summary>
    private static FileStream OpenFile(string file)
    {
        const int writeOnly = 1, create = 0x40, append = 0x400, readableByGroup = 0b110_100_000;
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        bool isNew = !File.Exists(file);
        int descriptor = Posix.Retry(() => Posix.open(file, writeOnly | create | append | Posix.CloseOnExec, readableByGroup), "open", file);
        if (isNew)
        {
            FileRights.Share(file, (UnixFileMode)readableByGroup);
        }

        return new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);
    }

    /// <summary>When the file cannot be made anew, lines go on into the old one.</summary>
    private void Reopen()
    {
        FileStream next;
        try
        {
            next = OpenFile(path!);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Action<string> report = ReopenFailed ?? (message => TryWriteLine(message));
            report($"logging continues in this file, because the log could not be reopened: {refused.Message}");
            return;
        }

        lock (gate)
        {
            stream.Dispose();
            stream = next;
            isTorn = false;
        }
    }
}
