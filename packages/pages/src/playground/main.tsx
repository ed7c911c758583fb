import { render } from "preact";
import { Header } from "./header.tsx";
import { Playground } from "./playground.tsx";

render(
  <>
    <Header />
    <Playground />
  </>,
  document.body,
);

// A link that is opened in this tab changes only the part of the address that loads no page.
addEventListener("hashchange", () => location.reload());
