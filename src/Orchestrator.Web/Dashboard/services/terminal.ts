import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { describeError } from "../api/client";
import { tokenStore } from "../api/session";
import type { Message, RequestOf } from "../api/types";
import { decodeBase64 } from "../ui/format";

type Output = Partial<Message<"ExecOutput">> & { refusal?: Message<"ApiError"> };

// A browser cannot slow a WebSocket down, so output beyond this backlog is dropped.
const backlogMost = 2 << 20;

/** Connects a terminal to a new process in a replica, until the returned function is called. */
export function openTerminal(
  element: HTMLElement,
  replica: string,
  program: string,
  say: (status: string) => void,
): () => void {
  const terminal = new Terminal({
    fontSize: 13,
    fontFamily: getComputedStyle(element).fontFamily,
    theme: { background: "#11141b" },
    minimumContrastRatio: 4.5,
    linkHandler: { activate: () => {} },
  });
  const fitter = new FitAddon();
  terminal.loadAddon(fitter);
  terminal.attachCustomKeyEventHandler((event) => !(event.shiftKey && event.key === "Tab"));
  terminal.open(element);
  const sizes = new ResizeObserver(() => fitter.fit());
  sizes.observe(element);
  const socket = connect(terminal, replica, program, say);
  return () => {
    socket.onclose = socket.onmessage = null;
    socket.close();
    sizes.disconnect();
    terminal.dispose();
  };
}

function connect(terminal: Terminal, replica: string, program: string, say: (status: string) => void): WebSocket {
  const url = new URL("v1/Api/Exec", location.href).href.replace(/^http/, "ws");
  const socket = new WebSocket(url, ["orc.v1", `bearer.${tokenStore.value}`]);
  const send = (input: RequestOf<"Api/Exec">) =>
    socket.readyState === WebSocket.OPEN && socket.send(JSON.stringify(input));
  const size = () => ({ columns: terminal.cols, rows: terminal.rows });
  let [ending, backlog] = ["The connection has ended.", 0];
  terminal.onData((text) => send({ stdin: encodeBase64(text) }));
  terminal.onResize(() => send({ resize: size() }));
  socket.onopen = () => {
    send({
      start: {
        replica,
        command: [program],
        tty: true,
        interactive: true,
        size: size(),
        environment: { TERM: "xterm-256color" },
      },
    });
    say("Connected.");
    terminal.focus();
  };
  socket.onmessage = ({ data }) => {
    const { stdout, stderr, exitCode, error, refusal }: Output = JSON.parse(data);
    if (error || refusal) ending = describeError(error || refusal?.message);
    else if (exitCode !== undefined) ending = `The program has ended with exit code ${exitCode}.`;
    if (backlog > backlogMost) return say("Connected. Some output came too fast, and was dropped.");
    const bytes = decodeBase64(stdout ?? stderr ?? "");
    backlog += bytes.length;
    terminal.write(bytes, () => {
      backlog -= bytes.length;
    });
  };
  socket.onclose = () => say(ending);
  return socket;
}

function encodeBase64(text: string): string {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
}
