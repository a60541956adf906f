import { tokenStore } from "./api/session";
import { Frame } from "./Frame";
import { Dialogs } from "./ui/Action";
import { Loading } from "./ui/Loaded";
import { arrivalStore, finishArrival, invitationStore } from "./users/arrival";
import { LoginPage } from "./users/LoginPage";
import "@xterm/xterm/css/xterm.css";
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/frame.css";
import "./styles/parts.css";
import "./styles/table.css";
import "./styles/pages.css";
import "./styles/actions.css";
import "./styles/work.css";
import "./styles/stack.css";
import "./styles/editor.css";
import "./styles/search.css";
import "./styles/services.css";
import { Fragment, render } from "preact";

function App() {
  const token = tokenStore.use();
  const arrival = arrivalStore.use();
  const invitation = invitationStore.use();
  if (arrival.isBusy) return <Loading />;
  if (!token || arrival.error || invitation)
    return <LoginPage key={invitation} problem={arrival.error} invitation={invitation} />;
  return (
    <Fragment key={token}>
      <Frame />
      <Dialogs />
    </Fragment>
  );
}

addEventListener("hashchange", finishArrival);
finishArrival();
render(<App />, document.getElementById("app") ?? document.body);
