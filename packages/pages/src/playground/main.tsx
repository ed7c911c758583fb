import { render } from "preact";
import { Playground } from "./playground.tsx";

render(<Playground />, document.body);

// A link that is opened in this tab changes only the part of the address that loads no page.
addEventListener("hashchange", () => location.reload());
