/**
 * The host's `TextEncoder` and a strict `TextDecoder`. The core compiles without the types of
 * Node.js and of browsers, so this module declares the parts that it uses.
 * @module
 */

interface TextCoders {
  readonly encoder: {
    encodeInto(
      text: string,
      bytes: Uint8Array,
    ): { readonly read: number; readonly written: number };
  };
  readonly decoder: { decode(bytes: Uint8Array): string };
}

interface Host {
  readonly TextEncoder: new () => TextCoders["encoder"];
  readonly TextDecoder: new (encoding: string, options: object) => TextCoders["decoder"];
  readonly process: { getBuiltinModule(name: string): Omit<Host, "process"> };
}

/** Created at once, because vitest's pool `vmThreads` removes the classes while nodes still close. */
// oxlint-disable-next-line no-restricted-globals -- the coders are deterministic
export const TEXT_CODERS: TextCoders = /* @__PURE__ */ createCoders(globalThis as unknown as Host);

function createCoders(host: Host): TextCoders {
  // Jest's jsdom environment removes the global classes.
  const { TextEncoder, TextDecoder } =
    host.TextDecoder === undefined ? host.process.getBuiltinModule("node:util") : host;
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  return { encoder: new TextEncoder(), decoder };
}
