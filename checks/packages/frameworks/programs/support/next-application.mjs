/**
 * A Next.js application with the setup from docs/adapters/nextjs.md. It shows a price that
 * it reads from a file.
 * @module
 */
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";

const project = dirname(import.meta.dirname);
/** The frameworks are installed in this folder, and our packages are installed in `project`. */
const root = dirname(project);

/** The folder of the application inside the standalone output. */
export const APPLICATION = join(basename(project), "next-application");

/** Before 16.4, Next.js answers requests while it loads the cache handler. */
export function servesEarly() {
  const { version } = createRequire(import.meta.url)("next/package.json");
  return version.localeCompare("16.4", "en", { numeric: true }) < 0;
}

const FILES = {
  "package.json": `{ "private": true }\n`,
  "next.config.mjs": `export default {
  output: "standalone",
  outputFileTracingRoot: ${JSON.stringify(root)},
  experimental: { cpus: 1, turbopackFileSystemCacheForBuild: false },
  cacheComponents: true,
  cacheHandlers: { default: import.meta.dirname + "/cache-handler.mjs" },
};
`,
  "cache-handler.mjs": `import { createCacheHandler } from "@hearsay/adapters/next";
import { sharedNode } from "hearsay";

if (process.env.SLOW_START) await globalThis.hold();
export default await createCacheHandler();
if (globalThis.reportDepartures) globalThis.reportDepartures(sharedNode());
`,
  "app/layout.js": `export default function Layout({ children }) {
  return <html><body>{children}</body></html>;
}
`,
  "app/price.js": `import { readFileSync } from "node:fs";
import { cacheLife, cacheTag } from "next/cache";

export async function price() {
  "use cache";
  cacheLife("max");
  cacheTag("price");
  return readFileSync(/* turbopackIgnore: true */ process.env.PRICE, "utf8");
}
`,
  // The build renders this page, and each instance then caches it.
  "app/page.js": `import { price } from "./price";

export default async function Page() {
  return <p>{"price " + (await price())}</p>;
}
`,
  "app/now/route.js": `import { connection } from "next/server";
import { price } from "../price";

export async function GET() {
  await connection();
  return new Response("price " + (await price()));
}
`,
  "app/change/route.js": `import { revalidatePath, revalidateTag } from "next/cache";

export async function POST(request) {
  const how = await request.text();
  if (how === "slowly") await globalThis.hold();
  if (how === "path") revalidatePath("/");
  else revalidateTag("price", how === "gently" ? "max" : { expire: 0 });
  return new Response("changed");
}
`,
};

const INSTRUMENTATION = `export async function register() {
  if (process.env.SLOW_START) return;
  if (process.env.NEXT_RUNTIME === "nodejs") {
    await import(/* webpackIgnore: true */ \`file://\${process.cwd()}/cache-handler.mjs\`);
  }
}
`;

/** Runs `next build`, and returns the folder of the standalone output. */
export async function build(env) {
  const cwd = join(root, APPLICATION);
  const files = servesEarly() ? { ...FILES, "instrumentation.js": INSTRUMENTATION } : FILES;
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), text);
  }
  const next = createRequire(import.meta.url).resolve("next/dist/bin/next");
  const built = await promisify(execFile)(process.execPath, [next, "build"], { cwd, env });
  process.stdout.write(built.stdout + built.stderr);
  return join(cwd, ".next", "standalone");
}
