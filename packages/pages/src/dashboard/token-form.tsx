/**
 * The form that prompts for the API token.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { hasToken, signIn, TokenNeeded } from "./api.ts";

const REJECTED = "The server rejected this token.";

export function TokenForm({ onToken }: { onToken(): void }) {
  const [token, setToken] = useState("");
  const [failure, setFailure] = useState(hasToken() ? REJECTED : undefined);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const fail = (error: Error): void => {
    const isRejected = error instanceof TokenNeeded;
    setFailure(isRejected ? REJECTED : `The token could not be checked: ${error.message}.`);
    input.current?.focus();
    input.current?.select();
  };
  return (
    <main>
      <form
        class="token"
        onSubmit={(event) => {
          event.preventDefault();
          setFailure(undefined);
          signIn(token.trim()).then(onToken, fail);
        }}
      >
        <h1>This dashboard needs a token.</h1>
        <label for="token">
          Token: the read-only one (<code>--http-read-token</code>) is enough
        </label>
        <input
          id="token"
          ref={input}
          type="password"
          autocomplete="off"
          required
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
        <button type="submit">Open</button>
        {failure !== undefined && <p role="alert">{failure}</p>}
        <p class="soft">The page keeps the token until you close the tab.</p>
      </form>
    </main>
  );
}
