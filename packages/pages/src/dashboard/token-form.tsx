/**
 * The form that prompts for the API token.
 * @module
 */
import { useState } from "preact/hooks";
import { hasToken, keepToken } from "./api.ts";

export function TokenForm({ onToken }: { onToken(): void }) {
  const [token, setToken] = useState("");
  return (
    <main>
      <form
        class="token"
        onSubmit={(event) => {
          event.preventDefault();
          keepToken(token.trim());
          onToken();
        }}
      >
        <h1>This dashboard needs a token.</h1>
        <label for="token">
          Token: the read-only one (<code>--http-read-token</code>) is enough
        </label>
        <input
          id="token"
          type="password"
          autocomplete="off"
          required
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
        <button type="submit">Open</button>
        {hasToken() && <p role="alert">The server rejected this token.</p>}
        <p class="soft">The page keeps the token until you close the tab.</p>
      </form>
    </main>
  );
}
