/**
 * The kind of server that serves this page, read from a meta tag. The page requests only the
 * endpoints that this server has.
 * @module
 */
import type { PageHost } from "../../../agent/src/page/page-host.ts";

const meta = document.querySelector<HTMLMetaElement>('meta[name="hearsay-host"]');

export const HOST = (meta?.content ?? "agent") as PageHost;
