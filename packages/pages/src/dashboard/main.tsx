import { render } from "preact";
import { Dashboard } from "./dashboard.tsx";
import { guardTexts } from "./text-guard.tsx";

guardTexts();
render(<Dashboard />, document.body);
