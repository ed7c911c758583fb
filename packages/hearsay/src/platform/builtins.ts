/**
 * Node's own modules that only a running node needs, each loaded when it is first used.
 *
 * To load them all takes Node about as long as to load hearsay, and many programs that import hearsay open no socket.
 * @module
 */
// webpack would replace `createRequire` if it were imported by its name.
import * as modules from "node:module";

type AsyncHooks = typeof import("node:async_hooks");
type Crypto = typeof import("node:crypto");
type Dgram = typeof import("node:dgram");
type Diagnostics = typeof import("node:diagnostics_channel");
type Disk = typeof import("node:fs/promises");
type Dns = typeof import("node:dns/promises");
type Fs = typeof import("node:fs");
type Https = typeof import("node:https");
type Net = typeof import("node:net");
type Os = typeof import("node:os");
type Timers = typeof import("node:timers");
type Url = typeof import("node:url");
type Util = typeof import("node:util");
type V8 = typeof import("node:v8");
type Workers = typeof import("node:worker_threads");
type Zlib = typeof import("node:zlib");

export const asyncHooks: () => AsyncHooks = builtin("node:async_hooks");
export const crypto: () => Crypto = builtin("node:crypto");
export const dgram: () => Dgram = builtin("node:dgram");
export const diagnostics: () => Diagnostics = builtin("node:diagnostics_channel");
export const disk: () => Disk = builtin("node:fs/promises");
export const dns: () => Dns = builtin("node:dns/promises");
export const dnsFlags: () => { readonly ADDRCONFIG: number } = builtin("node:dns");
export const fs: () => Fs = builtin("node:fs");
export const https: () => Https = builtin("node:https");
export const net: () => Net = builtin("node:net");
export const os: () => Os = builtin("node:os");
export const sourceMaps: () => Pick<typeof modules, "findSourceMap"> = builtin("node:module");
export const timers: () => Timers = builtin("node:timers");
export const url: () => Url = builtin("node:url");
export const util: () => Util = builtin("node:util");
export const v8: () => V8 = builtin("node:v8");
export const workers: () => Workers = builtin("node:worker_threads");
export const zlib: () => Zlib = builtin("node:zlib");

function builtin<T>(name: string): () => T {
  let loaded: T | undefined;
  return () => (loaded ??= load(name) as T);
}

function load(name: string): unknown {
  // Jest's `require` returns nothing once its test file has ended. Before Node.js 20.16, there is no other way.
  // Any absolute path will do: Node's own modules are the same from everywhere.
  return globalThis.process.getBuiltinModule?.(name) ?? modules.createRequire("/")(name);
}
