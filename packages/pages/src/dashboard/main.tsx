import { render } from "preact";
import { Dashboard } from "./dashboard.tsx";
import { keepFocus } from "./focus-keeper.ts";
import { guardTexts } from "./text-guard.tsx";

guardTexts();
keepFocus(document.body);
render(<Dashboard />, document.body);
