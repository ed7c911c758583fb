/**
 * The dashboard's files: a page at `/`, and its script and styles in `/page/`.
 *
 *     GET /                 needs no token: it contains no data
 *     GET /page/{file}      the same
 *     GET /v1/…             all data, behind the guard of the API
 *
 * The files are made by packages/pages, and lie beside the program. They are read when asked for, so an agent without readers
 * keeps none of them in memory. All addresses in them are relative, so that a reverse proxy may put them below a path.
 * @module
 */
import { readFileSync } from "node:fs";
import { ApiError } from "../http/errors.ts";
import { textRoute } from "../http/route.ts";
import type { Route } from "../http/route.ts";
import { PACKAGE_FOLDER } from "../package-folder.ts";

const FILES: Readonly<Record<string, string>> = {
  "dashboard.js": "text/javascript; charset=utf-8",
  "dashboard.css": "text/css; charset=utf-8",
};

/** Nothing from elsewhere, no inline script, in no frame. */
export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cache-control": "no-cache",
};

/** @param isDemo whether the page has buttons to kill processes, which only the demo answers */
export function pageRoutes(isDemo = false): readonly Route[] {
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
        return isDemo ? html.replace("<title>", '<meta name="hearsay-demo"><title>') : html;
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
    return readFileSync(new URL(`dist/page/${file}`, PACKAGE_FOLDER), "utf8");
  } catch {
    const message = `the dashboard's ${file} is not there: run "npm run build", or install the package again`;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
}
