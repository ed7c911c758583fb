/** The stack frames of Next.js. The other tests of this folder have those of Vite. */
import Module, { SourceMap } from "node:module";
import type { SourceMapPayload } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { runInThisContext } from "node:vm";
import { expect, onTestFinished, test, vi } from "vitest";
import { callSiteOf } from "./call-site.ts";
import type { CallSite } from "./call-site.ts";

function probe(): CallSite {
  return callSiteOf(probe);
}

function webpackModule(path: string, source: string): Function {
  return new Function("call", `${source}\n//# sourceURL=webpack-internal:///(rsc)/./${path}`);
}

test("under webpack, a call has its file and layer, and names the package that made it", () => {
  const adapter = webpackModule("node_modules/adapter/index.js", "return () => call();");
  const route = webpackModule("app/route.js", "const helper = () => call();\nreturn helper();");
  const file = resolve("app/route.js");
  expect(route(adapter(probe))).toMatchObject({
    frames: [
      { file, layer: "rsc", isTopLevel: false },
      { file, layer: "rsc", isTopLevel: true },
    ],
    library: expect.stringContaining("node_modules/adapter/index.js"),
  });
});

test("under Turbopack, the chunk's source map gives the file and the top level", () => {
  const [file, filename] = [resolve("app/page.js"), resolve(".next/server/chunks/ssr/page.js")];
  const chunk = "(call) => {\nfunction helper() { return call(); }\nreturn helper();\n}";
  // The chunk's first line is in no source.
  const payload = { version: 3, sources: [pathToFileURL(file).href], mappings: ";AAAA;AACA" };
  const map = new SourceMap(payload as SourceMapPayload);
  const found = vi.spyOn(Module, "findSourceMap");
  onTestFinished(() => found.mockRestore());
  found.mockImplementation((script) => (script === filename ? map : undefined));
  expect(runInThisContext(chunk, { filename })(probe)).toMatchObject({
    frames: [
      { file, layer: "ssr", isTopLevel: false },
      { file, layer: "ssr", isTopLevel: true },
    ],
    library: undefined,
  });
});

test("code that no server has evaluated has no frames, and errors keep their settings", () => {
  const { prepareStackTrace, stackTraceLimit } = Error;
  expect(probe().frames).toEqual([]);
  expect(Error.prepareStackTrace).toBe(prepareStackTrace);
  expect(Error.stackTraceLimit).toBe(stackTraceLimit);
});
