/**
 * Generates the site's pages from the repository's Markdown files, which remain readable in the
 * repository.
 *
 * The folder structure is preserved, so relative links keep working. A link to a source file leads
 * to a page that shows the file. A `README.md` becomes the index page of its folder, except for the
 * root README, which becomes the overview because the site has its own front page.
 * @module
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { frontPage, HERO_PICTURE } from "./front-page.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));

const OWN = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md"];

/** @param {string} pages */
export function writePages(pages) {
  /** @type {(path: string, text: string) => void} */
  const write = (path, text) => {
    const file = join(pages, pageOf(path));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  /** @type {Set<string>} Source files that pages link to. */
  const sources = new Set();
  const queue = [...OWN, ...markdownIn("docs"), "examples/README.md"];
  const seen = new Set(queue);
  for (const path of queue) {
    const text = readFileSync(join(root, path), "utf8");
    const linked = eachLink(withTitles(text), (link) => {
      if (/^[a-z][a-z0-9+.-]*:|^#/iu.test(link)) return link;
      const [to = "", anchor] = link.split("#", 2);
      const target = posix.join(posix.dirname(path), to);
      const hash = anchor === undefined ? "" : `#${anchor}`;
      if (target === "examples/" || target === "examples")
        return relative(path, "examples/index.md");
      if (!existsSync(join(root, target)) || statSync(join(root, target)).isDirectory())
        return undefined;
      if (/\.(?:png|svg)$/u.test(target)) {
        mkdirSync(dirname(join(pages, target)), { recursive: true });
        copyFileSync(join(root, target), join(pages, target));
        return link;
      }
      if (!target.endsWith(".md")) {
        sources.add(target);
        return relative(path, `source/${target}.md`);
      }
      if (!seen.has(target)) queue.push(target);
      seen.add(target);
      return `${relative(path, pageOf(target))}${hash}`;
    });
    write(path, withScenes(linked));
    if (path === "README.md") write("index.md", frontPage(linked));
  }
  for (const path of sources) write(`source/${path}.md`, sourcePage(path));
  mkdirSync(join(pages, "public"), { recursive: true });
  copyFileSync(join(root, "docs", "openapi.json"), join(pages, "public", "openapi.json"));
  copyFileSync(join(root, HERO_PICTURE), join(pages, "public", posix.basename(HERO_PICTURE)));
}

/** @param {string} path */
function pageOf(path) {
  return path === "README.md" ? "overview.md" : path.replace(/\/README\.md$/u, "/index.md");
}

/**
 * @param {string} from
 * @param {string} to
 */
function relative(from, to) {
  const path = posix.relative(posix.dirname(from), to);
  return path.startsWith(".") ? path : `./${path}`;
}

/**
 * @param {string} folder
 * @returns {string[]}
 */
function markdownIn(folder) {
  const files = readdirSync(join(root, folder), { recursive: true, encoding: "utf8" });
  return files.filter((file) => file.endsWith(".md")).map((file) => `${folder}/${file}`);
}

/**
 * Replaces the targets of all links outside code. If `targetOf` returns `undefined`, the link is
 * replaced with its text.
 * @param {string} markdown
 * @param {(target: string) => string | undefined} targetOf
 */
function eachLink(markdown, targetOf) {
  const code = /^(?<ticks> *(?:`{3,}|~{3,}))[^]*?^\k<ticks>`*$|`[^`\n]*`/gmu;
  const link = /(?<text>!?\[(?:[^[\]]|`[^`]*`)*\])\((?<target>[^)\s]+)\)/gu;
  /** @type {string[]} */
  const kept = [];
  // Hide code behind placeholders that are marked with a private-use Unicode character.
  const hidden = markdown.replaceAll(code, (text) => `\uE000${kept.push(text) - 1}\uE000`);
  const replaced = hidden.replaceAll(link, (_, text, target) => {
    const found = targetOf(target);
    return found === undefined ? text.slice(1, -1) : `${text}(${found})`;
  });
  return replaced.replaceAll(
    /\uE000(?<index>\d+)\uE000/gu,
    (_, index) => kept[Number(index)] ?? "",
  );
}

/**
 * Shows the file name of a titled code block above the block.
 * @param {string} markdown
 */
function withTitles(markdown) {
  const titled = /^```(?<language>\w+) title="(?<title>[^"]+)"\n(?<text>[^]*?)^```$/gmu;
  return markdown.replaceAll(titled, "::: code-group\n```$<language> [$<title>]\n$<text>```\n:::");
}

/**
 * Rewrites links to playground scenes. In the repository, a link whose text ends with a scene, such
 * as `#crash`, leads to the instructions for the playground. On the site, it opens the scene. The
 * `target` attribute keeps VitePress's router from treating the playground as one of its own pages.
 * @param {string} markdown
 */
function withScenes(markdown) {
  const link = /\[(?<text>[^[\]`]*)`(?<scene>#\w+)`\]\(#follow-along\)/gu;
  return markdown.replaceAll(
    link,
    '<a href="/playground/index.html$<scene>" target="_self">$<text>`$<scene>`</a>',
  );
}

/** @param {string} path */
function sourcePage(path) {
  const language = /\.m?(?<code>[jt]s)$/u.exec(path)?.groups?.["code"] ?? "text";
  const text = readFileSync(join(root, path), "utf8");
  return `---\nsearch: false\n---\n\n# ${path}\n\n\`\`\`\`${language}\n${text}\`\`\`\`\n`;
}
