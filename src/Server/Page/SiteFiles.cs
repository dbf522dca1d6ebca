using Microsoft.AspNetCore.Http;

namespace Picodata.Server;

/// <summary>The files of the folder <c>Site</c>. They are resources of the program, so every package has them.</summary>
internal static class SiteFiles
{
    /// <summary>404 when there is none of this name.</summary>
    public static async Task WriteAsync(HttpContext context, string name)
    {
        await using Stream file = typeof(SiteFiles).Assembly.GetManifestResourceStream("site/" + name) ?? throw HttpRefusal.NotFound("the web UI has no such file");
        context.Response.ContentType = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "text/javascript; charset=utf-8",
        };
        context.Response.ContentLength = file.Length;
        await file.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
