import { useLayoutEffect, useRef } from "preact/hooks";
import type { RiskQuestion } from "../api/risks";
import { Advice } from "./Advice";
import { Notice } from "./Loaded";

/** Asks whether a change may go on despite its risks. The first button declines, so that Enter accepts nothing. */
export function RiskDialog({ question: { risks, answer } }: { question: RiskQuestion }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    dialog.current?.showModal();
    return () => answer(false);
  }, []);
  return (
    <dialog ref={dialog} aria-label="This change has risks" onClose={() => answer(false)}>
      <div class="lines">
        <h2>This change has risks</h2>
        {risks.map((text) => (
          <Notice key={text} tone="warn">
            <Advice text={text} />
          </Notice>
        ))}
        <div class="row">
          <button type="button" onClick={() => answer(false)}>
            Change nothing
          </button>
          <button type="button" class="danger" onClick={() => answer(true)}>
            Accept and go on
          </button>
        </div>
      </div>
    </dialog>
  );
}
