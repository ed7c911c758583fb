/**
 * Generates the front page. The summary, the four features, the picture, the first program, the
 * rule for choosing a node and the figures all come from the README.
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

/**
 * Returns the first paragraph below the title, which says what a user gets.
 * @param {string} readme
 */
function summaryOf(readme) {
  const [, summary] = readme.split("\n\n", 2);
  if (summary === undefined) throw new Error("the front page needs a summary in README.md");
  return summary;
}

/** @param {string} readme */
function featuresOf(readme) {
  const item = /^- \*\*\[(?<title>.+?)\]\(\.(?<link>\/.+?)\.md\)\.\*\* (?<details>.+)$/gmu;
  const features = Array.from(readme.matchAll(item), ({ groups }) => groups);
  if (features.length !== 4) {
    throw new Error(
      "the front page needs four list items in README.md that start with a bold link",
    );
  }
  return features;
}

/** @param {string} readme The README, with its links already rewritten for the site. */
export function frontPage(readme) {
  const head = {
    layout: "home",
    titleTemplate: "gossip for TypeScript",
    hero: {
      name: "hearsay",
      text: "Gossip for TypeScript",
      tagline: summaryOf(readme),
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
    features: featuresOf(readme),
  };
  // The front matter can be written as JSON, because JSON is valid YAML.
  return `---
${JSON.stringify(head)}
---

${sectionOf(readme, "Install, run, test")}

${sectionOf(readme, "A first program")}

${sectionOf(readme, "Which node?")}

${sectionOf(readme, "Figures")}

[All pages](./docs/index.md) · [API](./api/index.md) · [Guarantees](./docs/guarantees.md) · [Limits](./overview.md#limits) · [Results](./docs/results/index.md)
`;
}
