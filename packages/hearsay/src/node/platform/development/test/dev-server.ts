/**
 * Plays a development server in the test's process: it evaluates modules with the stack frames that Vite's have.
 * @module
 */
import { AsyncResource } from "node:async_hooks";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const AsyncFunction = (async () => {}).constructor as FunctionConstructor;

export class DevServer {
  readonly folder = mkdtempSync(join(tmpdir(), "hearsay-reloads-"));
  /** What the modules have passed to `log`. */
  readonly logged: unknown[] = [];
  readonly #imports: Record<string, unknown>;
  /** One resource for all evaluations, so a context that a module leaves on it would reach the next. */
  readonly #resource = new AsyncResource("DevServer");

  /** @param imports the variables of each module, besides `log` */
  constructor(imports: Record<string, unknown>) {
    this.#imports = { ...imports, log: (line: unknown) => void this.logged.push(line) };
  }

  /** Saves a module and evaluates it. Its `return` stands for its exports. */
  async load<T = void>(name: string, source: string): Promise<T> {
    const file = join(this.folder, name);
    writeFileSync(file, source);
    const module = new AsyncFunction(
      ...Object.keys(this.#imports),
      `${source}\n//# sourceURL=${file}`,
    );
    return await this.#resource.runInAsyncScope(() => module(...Object.values(this.#imports)));
  }

  close(): void {
    rmSync(this.folder, { recursive: true });
  }
}
