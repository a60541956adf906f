import { tokenStore } from "./api/session";
import { Frame } from "./Frame";
import { Loading } from "./ui/Loaded";
import { arrivalStore, finishArrival } from "./users/arrival";
import { LoginPage } from "./users/LoginPage";
import "@xterm/xterm/css/xterm.css";
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/frame.css";
import "./styles/parts.css";
import "./styles/table.css";
import "./styles/pages.css";
import { render } from "preact";

function App() {
  const token = tokenStore.use();
  const arrival = arrivalStore.use();
  if (arrival.isBusy) return <Loading />;
  return token && !arrival.error ? <Frame key={token} /> : <LoginPage problem={arrival.error} />;
}

addEventListener("hashchange", finishArrival);
finishArrival();
render(<App />, document.getElementById("app") ?? document.body);
