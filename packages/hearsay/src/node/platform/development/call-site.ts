/**
 * Finds out from the call stack which module has made a call under a development server. No server
 * offers libraries a hook for this. The script of an application frame is:
 *
 * - under Vite, evaluated code that is named by its path;
 * - under Next.js with webpack, `webpack-internal:///(LAYER)/./PATH`;
 * - under Next.js with Turbopack, a chunk in `server/chunks` that has a source map.
 *
 * Under Vite and webpack, the top level of a module is the function that starts in line 1. Under
 * Turbopack, it is a function whose start maps to no source line.
 * @module
 */
import modules from "node:module";
import { isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** A frame of the application's own code. */
export interface Frame {
  /** The source file. */
  readonly file: string;
  /**
   * Identifies the copy of the module. Next.js keeps one copy for pages and one for route handlers.
   */
  readonly layer: string;
  /** The hash of the script, which changes when the file is edited. */
  readonly hash: string;
  readonly position: string;
  readonly isTopLevel: boolean;
  /** Whether the frame awaits the call. */
  readonly isAsync: boolean;
}

export interface CallSite {
  /**
   * The application's frames, innermost first. They end at the top level of a module, if the stack
   * reaches that far.
   */
  readonly frames: readonly Frame[];
  /** The script of the package that has made the call for the application, such as an adapter. */
  readonly library: string | undefined;
}

/**
 * The number of stack frames to read. It is enough for an adapter, a framework and the
 * application's helpers.
 */
const DEPTH = 50;

/** @param callee the function whose caller is wanted */
export function callSiteOf(callee: Function): CallSite {
  const frames: Frame[] = [];
  let library: string | undefined;
  let between: string | undefined;
  for (const site of stackOf(callee)) {
    const script = site.getScriptNameOrSourceURL() ?? "";
    const frame = frameOf(site, script);
    if (frame === undefined) {
      if (script !== "" && !script.startsWith("node:"))
        between ??= sourceOf(site, script) ?? script;
      continue;
    }
    library ??= between;
    frames.push(frame);
    if (frame.isTopLevel) break;
  }
  return { frames, library };
}

function stackOf(callee: Function): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    Object.assign(Error, { prepareStackTrace: (_: Error, sites: unknown) => sites });
    Error.stackTraceLimit = DEPTH;
    const holder: { stack?: unknown } = {};
    Error.captureStackTrace(holder, callee);
    const { stack } = holder;
    // The call sites of Bun and Deno lack some of the methods that this module needs.
    return Array.isArray(stack) && typeof stack[0]?.getScriptHash === "function" ? stack : [];
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

function frameOf(site: NodeJS.CallSite, script: string): Frame | undefined {
  const module = moduleOf(site, script);
  if (module === undefined || /[\\/]node_modules[\\/]/u.test(module.file)) return undefined;
  const position = `${site.getLineNumber()}:${site.getColumnNumber()}`;
  return { ...module, hash: site.getScriptHash(), position, isAsync: site.isAsync() };
}

function moduleOf(
  site: NodeJS.CallSite,
  script: string,
): Pick<Frame, "file" | "layer" | "isTopLevel"> | undefined {
  const [, chunks] = /[\\/]server[\\/]chunks[\\/](ssr[\\/]|)/u.exec(script) ?? [];
  if (chunks !== undefined) {
    const file = sourceOf(site, script);
    const line = (site.getEnclosingLineNumber() ?? 1) - 1;
    const start = mappingOf(script, line, site.getEnclosingColumnNumber() ?? 0);
    const isTopLevel = start?.generatedLine !== line;
    return file === undefined ? undefined : { file, layer: chunks.slice(0, 3), isTopLevel };
  }
  if (!site.isEval()) return undefined;
  const isTopLevel = site.getEnclosingLineNumber() === 1;
  const [, layer = "", path] = /^webpack-internal:\/\/\/(?:\((.*?)\)\/)?(.*)$/u.exec(script) ?? [];
  if (path !== undefined) return { file: resolve(path), layer, isTopLevel };
  return isAbsolute(script) ? { file: script, layer: "", isTopLevel } : undefined;
}

function sourceOf(site: NodeJS.CallSite, script: string): string | undefined {
  const [line, column] = [site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1];
  const source = mappingOf(script, line - 1, column - 1)?.originalSource;
  return source?.startsWith("file:") ? fileURLToPath(source) : undefined;
}

/** Returns the last source map entry at or before a position. `line` and `column` count from 0. */
function mappingOf(
  script: string,
  line: number,
  column: number,
): { readonly generatedLine?: number; readonly originalSource?: string } | undefined {
  return modules.findSourceMap(script)?.findEntry(line, column);
}
