/**
 * The VitePress configuration. The menus are built from the lists in `docs/README.md` and from the
 * modules and classes of the API. The site loads nothing from other hosts, and its search runs in
 * the browser.
 * @module
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitepress";
import { slugOf } from "../../checks/rules/slugs.mjs";
import { MODULES } from "../modules.mjs";
import { fittingTables, TABLE_STYLE } from "./tables.mjs";

const pages = fileURLToPath(new URL("../build/pages/", import.meta.url));

/** Turns each section of the documentation's index page into a group of the menu. */
function groups() {
  const file = `${pages}docs/index.md`;
  const lists = existsSync(file) ? readFileSync(file, "utf8") : "";
  return lists
    .split(/^## /mu)
    .slice(1)
    .map((section, index) => {
      const [title = ""] = section.split("\n", 1);
      const links = section.matchAll(/\[(?<text>[^\]]+)\]\((?<link>[^)]+)\)/gu);
      const items = Array.from(links, ({ groups: { text, link } = {} }) => {
        return { text, link: new URL(link ?? "", "file:///docs/").pathname };
      });
      return { text: title, items, collapsed: index > 0 };
    });
}

/** Builds the API menu: the modules in two groups, each with its classes. */
function apiGroups() {
  return [true, false].map((isForApplications) => {
    const modules = MODULES.filter((module) => module.isForApplications === isForApplications);
    const items = modules.map(({ specifier, folder, names }) => {
      const classes = `${pages}api/${folder}/classes`;
      const files = existsSync(classes) ? readdirSync(classes) : [];
      const inner = names
        .filter(({ name }) => files.includes(`${name}.md`))
        .toSorted((a, b) => Number(b.name === "HearsayNode") - Number(a.name === "HearsayNode"))
        .map(({ name }) => ({ text: name, link: `/api/${folder}/classes/${name}.md` }));
      const [text, link] = [specifier.replace("@hearsay/", ""), `/api/${folder}/index.md`];
      if (inner.length === 0) return { text, link };
      return { text, link, items: inner, collapsed: specifier !== "hearsay" };
    });
    return {
      text: isForApplications ? "For applications" : "Building blocks",
      items,
      collapsed: !isForApplications,
    };
  });
}

const STYLE = `${TABLE_STYLE}
  /* Pictures take their theme from this property, which VitePress sets only for the dark theme. */
  html:not(.dark) { color-scheme: light; }
  /* The theme expects a small, square logo above the title. */
  #app .VPHero .container { align-items: center; gap: 32px; }
  #app .VPHero .main { flex-shrink: 1; }
  #app .VPHero .image { order: 2; margin: 0; }
  #app .VPHero :is(.image-container, .image-src) {
    position: static; width: auto; height: auto; max-width: 100%; max-height: none; transform: none;
  }
  #app .VPHero .tagline { font-size: 18px; line-height: 28px; }
  .VPHero .image-bg { display: none; }
  .VPHome .vp-doc img { border: 1px solid var(--vp-c-divider); border-radius: 8px; }
`;

export default defineConfig({
  title: "hearsay",
  description:
    "Gossip for TypeScript: members, messages, shared state and jobs, without a central server",
  srcDir: "build/pages",
  outDir: "dist",
  cacheDir: "build/cache",
  head: [
    ["link", { rel: "icon", href: "data:," }],
    ["style", {}, STYLE],
  ],
  // Without this option, each page would contain a copy of the menus.
  metaChunk: true,
  markdown: { anchor: { slugify: slugOf }, config: fittingTables },
  themeConfig: {
    search: {
      provider: "local",
      options: {
        miniSearch: {
          searchOptions: {
            // In search results, guides rank first and the changelog ranks last.
            boostDocument: (/** @type {string} */ id) => {
              if (id.includes("/guides/")) return 4;
              return id.includes("CHANGELOG") ? 0.1 : 1;
            },
          },
        },
      },
    },
    outline: [2, 3],
    nav: [
      { text: "Gossip", link: "/docs/gossip" },
      { text: "Applications", link: "/docs/guides/get-started" },
      { text: "API", link: "/api/", activeMatch: "^/api/" },
      { text: "Agent", link: "/docs/agent" },
      { text: "Results", link: "/docs/results/" },
      { text: "Playground", link: "/playground/index.html", target: "_self" },
    ],
    sidebar: { "/api/": apiGroups(), "/": groups() },
  },
});
