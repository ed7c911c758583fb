import { render } from "preact";
import { Header } from "./header.tsx";
import { keepFocus } from "./keep-focus.ts";
import { Playground } from "./playground.tsx";

render(
  <>
    <Header />
    <Playground />
  </>,
  document.body,
);
keepFocus(document.body);

// Opening a playground link in this tab changes only the URL fragment, which does not reload the
// page.
addEventListener("hashchange", () => location.reload());
