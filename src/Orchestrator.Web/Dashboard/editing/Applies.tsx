import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall, usePoll } from "../api/useCall";
import { RevertEffects, toRevertCommand } from "../history/RevertEffects";
import { Origin } from "../sources/marks";
import { Action } from "../ui/Action";
import { showControls } from "../ui/format";
import { Empty, Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Ago, Badge, Diff } from "../ui/marks";
import { FileChanges } from "./FileChanges";
import { allFilesOf, startOf } from "./project";

type Apply = Message<"StackApply">;

const linesShown = 6;

export function Applies({ stack }: { stack: string }) {
  return (
    <Card title="Applies">
      <Loaded result={useCall("Api/ListApplies", { stack })}>
        {({ applies }) =>
          applies.length === 0 ? (
            <Empty>The cluster keeps no apply of this stack.</Empty>
          ) : (
            <ol>
              {applies
                .map((apply, index) => <Entry key={apply.revision} apply={apply} later={applies.slice(index + 1)} />)
                .reverse()}
            </ol>
          )
        }
      </Loaded>
    </Card>
  );
}

function Entry({ apply, later }: { apply: Apply; later: Apply[] }) {
  const { stack, number, user, atMs, changes, origin, textVersion, failed, rollback } = apply;
  const newest = later.findLast((newer) => newer.textVersion)?.textVersion;
  const [compares, setCompares] = useState(false);
  const [showsAll, setShowsAll] = useState(false);
  return (
    <li>
      <div class="row spread">
        <span>
          <strong>Apply {number}</strong> {failed && <Badge tone="bad">Failed</Badge>}{" "}
          {rollback && <Badge tone="idle">Rollback</Badge>}{" "}
          <small>
            <Ago ms={atMs} /> {user && `by ${showControls(user)}`}
          </small>
        </span>
        {later.length === 0 && <Badge tone="info">Newest</Badge>}
        {later.length > 0 && may("deploy", stack) && (
          <Action
            label="Return to this"
            tone="danger"
            confirmName={stack}
            title={`Return ${stack} to apply ${number}?`}
            command={(values) => toRevertCommand(stack, number, values)}
            run={({ withData }) => revert(apply, later, !!withData)}
          >
            {(values) => (
              <>
                {failed && <p>This apply has failed, and will probably fail again.</p>}
                <RevertEffects stack={stack} number={number} values={values} />
                {textVersion && <p>The stack also gets the files of that apply back.</p>}
                <p>It undoes these later changes, so services that were added since are removed:</p>
                <Diff lines={[...new Set(later.flatMap((newer) => newer.changes))]} />
              </>
            )}
          </Action>
        )}
      </div>
      <Origin origin={origin} />
      <Diff lines={showsAll ? changes : changes.slice(0, linesShown)} />
      {!showsAll && changes.length > linesShown && (
        <button type="button" class="link" onClick={() => setShowsAll(true)}>
          Show all changes
        </button>
      )}
      {textVersion && newest && textVersion !== newest && may("deploy", stack) && (
        <details onToggle={(event) => setCompares(event.currentTarget.open)}>
          <summary>Compare its files with the newest</summary>
          {compares && <Comparison stack={stack} from={textVersion} to={newest} />}
        </details>
      )}
    </li>
  );
}

function Comparison({ stack, from, to }: { stack: string; from: string; to: string }) {
  const read = async (textVersion: string, signal: AbortSignal) => {
    const { text } = await callApi("Api/ExportStack", { stack, withText: true, textVersion }, signal);
    return allFilesOf(text ? startOf(text) : {});
  };
  const result = usePoll(from + to, 0, (signal) => Promise.all([read(from, signal), read(to, signal)]));
  return <Loaded result={result}>{([before, after]) => <FileChanges before={before} after={after} />}</Loaded>;
}

// The user has agreed only to the changes in the dialog.
async function revert({ stack, number }: Apply, later: Apply[], withData: boolean): Promise<void> {
  const { applies } = await callApi("Api/ListApplies", { stack });
  if (applies.at(-1)?.revision !== later.at(-1)?.revision)
    throw new Error("somebody has applied the stack meanwhile; close this dialog, and choose again");
  await callApi("Api/RevertStack", { stack, number, withData });
}
