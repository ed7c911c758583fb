import { render } from "preact";
import { takeLinkedToken } from "./api.ts";
import { Dashboard } from "./dashboard.tsx";
import { keepFocus } from "./focus-keeper.ts";
import { guardTexts } from "./text-guard.tsx";

takeLinkedToken();
// A restarted agent prints a new link, which does not reload a tab that shows the dashboard.
addEventListener("hashchange", () => takeLinkedToken() && location.reload());
guardTexts();
keepFocus(document.body);
render(<Dashboard />, document.body);
