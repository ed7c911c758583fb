/**
 * The title of the page, and the link to the site that contains the playground's folder.
 * @module
 */

export function Header() {
  return (
    <header>
      <p>
        <b>hearsay playground</b>{" "}
        <span>How gossip works, with the library's own code running in your browser</span>
      </p>
      <a href="../">← Home</a>
    </header>
  );
}
