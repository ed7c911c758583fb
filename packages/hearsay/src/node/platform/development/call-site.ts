/**
 * Reads from the stack which module of a development server has made a call. No server offers a hook for that to a library.
 *
 * | server              | a frame of the application                 | the top level of its module               |
 * | ------------------- | ------------------------------------------ | ----------------------------------------- |
 * | Vite                | evaluated code that is named by its path   | the function that starts in line 1        |
 * | Next.js, webpack    | `webpack-internal:///(LAYER)/./PATH`       | the same                                  |
 * | Next.js, Turbopack  | a chunk in `server/chunks`, and its map    | a function that starts in no source line  |
 * @module
 */
import modules from "node:module";
import { isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** A frame of the application's own code. */
export interface Frame {
  /** The source file. */
  readonly file: string;
  /** Next.js keeps one copy of a module for pages and one for route handlers. */
  readonly layer: string;
  /** Changes when the file is edited. */
  readonly hash: string;
  readonly position: string;
  readonly isTopLevel: boolean;
  /** Whether the frame awaits the call. */
  readonly isAsync: boolean;
}

export interface CallSite {
  /** The application's frames, from the innermost to the top level of a module if the stack reaches it. */
  readonly frames: readonly Frame[];
  /** The script of the package that has made the call for the application, such as an adapter. */
  readonly library: string | undefined;
}

/** Frames that are read of a stack. Enough for an adapter, a framework and the application's helpers. */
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
    // Bun's call sites have fewer methods.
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

/** The last mapping at or before a position, which counts from 0. */
function mappingOf(
  script: string,
  line: number,
  column: number,
): { readonly generatedLine?: number; readonly originalSource?: string } | undefined {
  return modules.findSourceMap(script)?.findEntry(line, column);
}
