/**
 * Renders text without line breaks inside short names, because a browser would break `db-2` after
 * its hyphen. A long name may still break, because it would otherwise leave half a line empty.
 * @module
 */

export function Unbroken({ text }: { text: string }) {
  const parts = text.split(/(?<!\S)(?=\S{1,24}(?!\S))(\S*-\S*)/u).map((part, i) =>
    i % 2 === 0 ? (
      part
    ) : (
      <span key={i} class="whole">
        {part}
      </span>
    ),
  );
  return <>{parts}</>;
}
