/**
 * What serves this page, as its HTML says. The page requests only what that server has.
 * @module
 */
import type { PageHost } from "../../../agent/src/page/page-host.ts";

const meta = document.querySelector<HTMLMetaElement>('meta[name="hearsay-host"]');

export const HOST = (meta?.content ?? "agent") as PageHost;
