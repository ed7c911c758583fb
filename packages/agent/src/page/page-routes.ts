/**
 * The dashboard's files: a page at `/`, and its script and styles in `/page/`.
 *
 *     GET /                 needs no token, because the page contains no data
 *     GET /page/{file}      needs no token either
 *     GET /v1/…             all data, protected by the API's access control
 *
 * The files are read only when they are requested, so an agent whose dashboard is not used keeps
 * none of them in memory. All URLs in the files are relative, so that a reverse proxy may serve
 * them below a path.
 * @module
 */
import { ApiError } from "../http/server/errors.ts";
import { textRoute } from "../http/server/route.ts";
import type { Route } from "../http/server/route.ts";
import { pageFiles } from "./page-files.ts";
import type { PageHost } from "./page-host.ts";

const FILES: Readonly<Record<string, string>> = {
  "dashboard.js": "text/javascript; charset=utf-8",
  "dashboard.css": "text/css; charset=utf-8",
};

/** The headers forbid resources from other origins, inline scripts, and embedding in a frame. */
export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cache-control": "no-cache",
};

export function pageRoutes(host: PageHost = "agent"): readonly Route[] {
  return [
    textRoute({
      method: "GET",
      path: "/",
      operation: "getPage",
      role: "anyone",
      summary: "the dashboard",
      type: "text/html; charset=utf-8",
      headers: PAGE_HEADERS,
      handle: () => {
        const html = readPageFile("index.html");
        return html.replace("<title>", `<meta name="hearsay-host" content="${host}"><title>`);
      },
    }),
    ...Object.entries(FILES).map(([file, type]) =>
      textRoute({
        method: "GET",
        path: `/page/${file}`,
        operation: "getPageFile",
        role: "anyone",
        summary: "a file of the dashboard",
        type,
        headers: PAGE_HEADERS,
        handle: () => readPageFile(file),
      }),
    ),
  ];
}

function readPageFile(file: string): string {
  try {
    return pageFiles()[file] as string;
  } catch {
    const message = `the dashboard's ${file} is missing: run "npm run build", or install the package again`;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
}
