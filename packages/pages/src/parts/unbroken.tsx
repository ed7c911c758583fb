/**
 * Text with names that are never split: a browser would break `db-2` after its hyphen.
 * @module
 */

export function Unbroken({ text }: { text: string }) {
  return text.split(/(\S*-\S*)/u).map((part, i) =>
    i % 2 === 0 ? (
      part
    ) : (
      <span key={i} class="whole">
        {part}
      </span>
    ),
  );
}
