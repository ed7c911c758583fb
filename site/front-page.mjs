/**
 * Generates the front page. The picture, the rule for choosing a node, the two use cases, the first
 * program and the figures all come from the README.
 * @module
 */
import { posix } from "node:path";

/**
 * VitePress does not bundle the hero's image, so the file must be copied to the root of the site.
 */
export const HERO_PICTURE = "docs/pictures/gossip/spread.svg";

/** @param {string} readme */
function heroImage(readme) {
  const end = `](${HERO_PICTURE})`;
  const line = readme.split("\n").find((text) => text.startsWith("![") && text.endsWith(end));
  if (line === undefined) throw new Error(`the front page needs ${HERO_PICTURE} in README.md`);
  return { src: `/${posix.basename(HERO_PICTURE)}`, alt: line.slice(2, -end.length) };
}

/**
 * @param {string} readme
 * @param {string} title
 */
function sectionOf(readme, title) {
  const section = readme.split(/^(?=## )/mu).find((text) => text.startsWith(`## ${title}\n`));
  if (section === undefined) throw new Error(`the front page needs "## ${title}" in README.md`);
  return section.trim();
}

/** @param {string} readme */
function ruleOf(readme) {
  const rule = readme.split("\n").find((line) => line.startsWith("**Use `createNode`.**"));
  if (rule === undefined) throw new Error("the front page needs the README's rule for choosing");
  return rule;
}

/** @param {string} readme */
function waysIn(readme) {
  const item = /^- \*\*\[(?<title>.+?)\]\(\.(?<link>\/.+?)\.md\)\.\*\* (?<details>.+)$/gmu;
  const ways = Array.from(readme.matchAll(item), ({ groups }) => groups);
  if (ways.length !== 2) {
    throw new Error("the front page needs two list items in README.md that start with a bold link");
  }
  return ways;
}

/** @param {string} readme The README, with its links already rewritten for the site. */
export function frontPage(readme) {
  const head = {
    layout: "home",
    titleTemplate: "gossip for TypeScript",
    hero: {
      name: "hearsay",
      text: "Gossip for TypeScript",
      tagline:
        "Each process talks to a few peers, and soon the whole cluster knows what has changed.",
      image: heroImage(readme),
      actions: [
        { theme: "brand", text: "Get started", link: "/docs/guides/get-started" },
        { theme: "alt", text: "How gossip works", link: "/docs/how-gossip-works" },
        {
          theme: "alt",
          text: "Playground",
          link: "/playground/index.html",
          target: "_self",
        },
        { theme: "alt", text: "Overview", link: "/overview" },
      ],
    },
    features: waysIn(readme),
  };
  // The front matter can be written as JSON, because JSON is valid YAML.
  return `---
${JSON.stringify(head)}
---

## Which node?

${ruleOf(readme)}

${sectionOf(readme, "Install, run, test")}

${sectionOf(readme, "A first program")}

${sectionOf(readme, "Figures")}

## See what the cluster does

[The agent](./docs/agent.md) gives a cluster of \`createNode\` a command line, an HTTP API and a dashboard. It also joins clusters of memberlist and Serf.

![The dashboard: one of eight members is dead, and what to do about it](./docs/pictures/dashboard.png)

[All pages](./docs/index.md) · [API](./api/index.md) · [Limits](./overview.md#limits) · [Results](./docs/results/index.md)
`;
}
