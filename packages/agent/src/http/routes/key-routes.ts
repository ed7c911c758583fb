/**
 * The node's keys over HTTP. A new key is sent in a request body, and responses contain only
 * fingerprints.
 * @module
 */
import * as z from "zod";
import { keysSchema } from "../../answers/keys.ts";
import type { KeysJson } from "../../answers/keys.ts";
import type { AgentKeys } from "./agent-keys.ts";
import { actionRoute, readingRoute, writingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

/**
 * The maximum length of a base64 key or a fingerprint, in characters. The longest key, of 32 bytes,
 * has 44 characters.
 */
const MAX_KEY_CHARS = 64;

const installBody = z.strictObject({ key: z.string().max(MAX_KEY_CHARS) });

const useBody = z.strictObject({ fingerprint: z.string().max(MAX_KEY_CHARS) });

export function keyRoutes(keys: AgentKeys): readonly Route[] {
  const list = (): KeysJson => ({ keys: keys.list() });
  return [
    readingRoute({
      method: "GET",
      path: "/v1/keys",
      operation: "listKeys",
      role: "admin",
      summary: "fingerprints of the keys, the primary key first",
      answer: keysSchema,
      handle: list,
    }),
    writingRoute({
      method: "POST",
      path: "/v1/keys",
      operation: "installKey",
      role: "admin",
      summary: "add a key for decryption, base64 of 16, 24 or 32 bytes",
      body: installBody,
      answer: keysSchema,
      errors: ["ERR_KEY", "ERR_KEYRING_FILE"],
      handle: ({ body }) => {
        keys.install(body.key);
        return list();
      },
    }),
    writingRoute({
      method: "PUT",
      path: "/v1/keys/primary",
      operation: "useKey",
      role: "admin",
      summary: "make this key the primary key, which encrypts",
      body: useBody,
      answer: keysSchema,
      errors: ["ERR_KEY", "ERR_KEYRING_FILE", "ERR_NOT_FOUND"],
      handle: ({ body }) => {
        keys.use(body.fingerprint);
        return list();
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/keys/{fingerprint}",
      operation: "removeKey",
      role: "admin",
      summary: "remove a key",
      answer: keysSchema,
      errors: ["ERR_KEY", "ERR_KEYRING_FILE", "ERR_NOT_FOUND"],
      handle: ({ params }) => {
        keys.remove(params.fingerprint);
        return list();
      },
    }),
  ];
}
