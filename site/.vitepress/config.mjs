/**
 * The site: its menus are the lists of `docs/README.md`. Nothing is loaded from other hosts; the search runs in the browser.
 * @module
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitepress";
import { slugOf } from "../../checks/slugs.mjs";

const pages = fileURLToPath(new URL("../build/pages/", import.meta.url));

/** The lists of the page of all pages, as groups of the menu. */
function groups() {
  const file = `${pages}docs/index.md`;
  const lists = existsSync(file) ? readFileSync(file, "utf8") : "";
  return lists
    .split(/^## /mu)
    .slice(1)
    .map((section) => {
      const [title = ""] = section.split("\n", 1);
      const links = section.matchAll(/\[(?<text>[^\]]+)\]\((?<link>[^)]+)\)/gu);
      const items = Array.from(links, ({ groups: { text, link } = {} }) => {
        return { text, link: new URL(link ?? "", "file:///docs/").pathname };
      });
      return { text: title, items, collapsed: title === "How it works" };
    });
}

function modules() {
  const folder = `${pages}api/hearsay/`;
  const names = existsSync(folder) ? readdirSync(folder).toSorted() : [];
  const items = names.map((file) => {
    const name = `hearsay/${file.replace(/\.md$/u, "")}`;
    return { text: name, link: `/api/${name}.md` };
  });
  return {
    text: "API",
    items: [{ text: "hearsay", link: "/api/hearsay.md" }, ...items],
    collapsed: true,
  };
}

/** Tables of the references need more room than prose. */
const WIDE_TABLES = `
  .vp-doc td { vertical-align: top; }
  @media (min-width: 1280px) { .VPDoc.has-aside .content-container { max-width: 840px !important; } }
`;

export default defineConfig({
  title: "hearsay",
  description: "Gossip for TypeScript: members, messages and shared state without a server",
  srcDir: "build/pages",
  outDir: "dist",
  cacheDir: "build/cache",
  head: [
    ["link", { rel: "icon", href: "data:," }],
    ["style", {}, WIDE_TABLES],
  ],
  markdown: { anchor: { slugify: slugOf } },
  themeConfig: {
    search: {
      provider: "local",
      options: {
        miniSearch: {
          searchOptions: {
            // Guides come first, and the changelog last.
            boostDocument: (/** @type {string} */ id) => {
              if (id.includes("/guides/")) return 4;
              if (id.includes("CHANGELOG")) return 0.1;
              return id.includes("/decisions/") ? 0.3 : 1;
            },
          },
        },
      },
    },
    outline: [2, 3],
    nav: [
      { text: "Guides", link: "/docs/guides/get-started" },
      { text: "API", link: "/api/hearsay" },
      { text: "Agent", link: "/docs/agent" },
      { text: "Results", link: "/docs/results/" },
      { text: "Playground", link: "/playground/index.html", target: "_self" },
    ],
    sidebar: [...groups(), modules()],
  },
});
