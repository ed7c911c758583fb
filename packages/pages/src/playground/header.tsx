/**
 * The title of the page, and the link to the site that contains the playground's folder.
 * @module
 */

export function Header() {
  // `npm run playground` serves the folder as the root, so no site surrounds it.
  const hasSite = new URL(".", location.href).pathname !== "/";
  return (
    <header>
      <p>
        <b>hearsay playground</b>{" "}
        <span>How gossip works, with the library's own code running in your browser</span>
      </p>
      {hasSite && <a href="../">← Home</a>}
    </header>
  );
}
