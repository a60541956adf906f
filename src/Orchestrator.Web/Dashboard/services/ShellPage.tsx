import { useEffect, useRef, useState } from "preact/hooks";
import { describeError } from "../api/client";
import { clusterStore } from "../api/cluster";
import { Field, Form } from "../ui/Form";
import { Page } from "../ui/layout";
import { Command } from "../ui/marks";
import { nameOf } from "./ReplicaTable";

export function ShellPage({ id }: { id: string }) {
  const replica = clusterStore.use().replicas.get(id);
  const box = useRef<HTMLDivElement>(null);
  const [started, setStarted] = useState<{ program: string }>();
  const [status, setStatus] = useState("Not connected.");
  useEffect(() => {
    const element = box.current;
    if (!started || !element) return;
    setStatus("Connecting…");
    // The terminal is the largest library, so only this page loads it.
    const opened = import("./terminal")
      .then((module) => module.openTerminal(element, id, started.program, setStatus))
      .catch((error) => setStatus(describeError(error)));
    return () => void opened.then((close) => close?.());
  }, [id, started]);
  return (
    <Page
      title={`Shell in ${replica ? nameOf(replica) : id}`}
      about="The audit trail records that you open it. Shift+Tab leaves the terminal."
    >
      <div class="filters">
        <Form label="Connect" submit={async ({ program = "sh" }) => setStarted({ program })}>
          <Field label="Program">
            <input name="program" defaultValue="sh" autocapitalize="off" required />
          </Field>
        </Form>
      </div>
      <div class="card">
        <div class="shell">
          <div ref={box} />
        </div>
        <p class="foot muted" role="status">
          {status}
        </p>
      </div>
      <Command words={["exec", "-it", replica ? nameOf(replica) : id, started?.program ?? "sh"]} />
    </Page>
  );
}
