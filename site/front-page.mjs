/**
 * The front page. Its program is the README's first, which CI runs.
 * @module
 */
import { readFileSync } from "node:fs";

/** Title, sentence and page of each card. */
const FEATURES = [
  [
    "Know who is alive",
    "Nodes find each other, and notice a crash within seconds.",
    "guides/members",
  ],
  ["Send messages", "Publish to a topic, or ask the instance that owns a key.", "topics"],
  ["Share state", "Maps, sets and counters that every instance reads locally.", "maps"],
  ["Run it once", "Jobs, cron tasks and locks that move when an instance dies.", "run-it-once"],
  ["Keep your framework", "Adapters for socket.io, sessions, caches and rate limits.", "adapters/"],
  [
    "Test with partitions",
    "Run your own program in a seeded simulator, in virtual time.",
    "testing",
  ],
];

export function frontPage() {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const program = /^```js title=.*\n(?<code>[^]*?)^```$/mu.exec(readme)?.groups?.["code"];
  if (program === undefined)
    throw new Error("README.md needs a `js` block with a title for the front page");
  const head = {
    layout: "home",
    titleTemplate: "gossip for TypeScript",
    hero: {
      name: "hearsay",
      text: "Your instances, one cluster",
      tagline:
        "Node.js processes learn which of them are alive, and share messages and state. No Redis, no etcd, no dependencies.",
      actions: [
        { theme: "brand", text: "Get started", link: "/docs/guides/get-started" },
        {
          theme: "alt",
          text: "Try the playground",
          link: "/playground/index.html",
          target: "_self",
        },
        { theme: "alt", text: "Overview", link: "/overview" },
      ],
    },
    features: FEATURES.map(([title, details, page]) => ({ title, details, link: `/docs/${page}` })),
  };
  // JSON is YAML.
  return `---
${JSON.stringify(head)}
---

## A whole program

Its instances find each other by themselves, on one machine and [in production](./docs/discovery.md).

\`\`\`js
${program}\`\`\`

## See what the cluster does

[The agent](./docs/agent.md) has a command line, an HTTP API and a dashboard. It also joins clusters of memberlist and Serf.

![The dashboard: one of eight members is dead, and what to do about it](./docs/pictures/dashboard.png)

[All pages](./docs/index.md) · [API](./api/index.md) · [Limits](./docs/limits.md) · [Results](./docs/results/index.md)
`;
}
