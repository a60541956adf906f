import { callApi } from "../api/client";
import { may } from "../api/session";
import { Action, Outcome } from "../ui/Action";
import { Copyable } from "../ui/Copyable";
import { showControls } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Ago, Badge, Prose } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { describeData, isRemoved, type Preview, showAddress, stateOfPreview } from "./previews";

export function PreviewList({ previews }: { previews: Preview[] }) {
  return (
    <ul>
      {previews.map((preview) => (
        <PreviewItem key={preview.stack} preview={preview} />
      ))}
    </ul>
  );
}

function PreviewItem({ preview }: { preview: Preview }) {
  const [tone, state] = stateOfPreview(preview);
  const name = <bdi>{showControls(preview.name || preview.stack)}</bdi>;
  return (
    <li class="preview">
      <div class="row">
        {isRemoved(preview) ? name : <a href={linkTo(`stacks/${preview.stack}`)}>{name}</a>}
        <Badge tone={tone}>{state}</Badge>
      </div>
      <div class="row">{!isRemoved(preview) && may("deploy", preview.stack) && <Actions preview={preview} />}</div>
      <small class="muted">
        {preview.addresses.map(showAddress).map(({ text, link }) => (
          <a key={text} href={link} target="_blank" rel="noreferrer">
            {text}
          </a>
        ))}
        <span>
          {!isRemoved(preview) && (
            <>
              ends <Ago ms={preview.endsMs} />,{" "}
            </>
          )}
          {describeData(preview)}
        </span>
      </small>
      {(preview.stopReason || preview.dataProblem) && (
        <Notice tone="warn">
          <Prose text={preview.stopReason || preview.dataProblem} />
        </Notice>
      )}
    </li>
  );
}

function Actions({ preview: { stack, parent, addresses } }: { preview: Preview }) {
  const showLogin = async () => {
    const { user, password } = await callApi("Api/GetPreviewLogin", { stack });
    return new Outcome(
      `The login for ${stack}`,
      <>
        <Copyable label="User" text={user} />
        <Copyable label="Password" text={password} />
      </>,
    );
  };
  const remove = async () => {
    await callApi("Api/RemoveStack", { name: stack });
    if (routeStore.value.parts[1] === stack) location.hash = linkTo(`stacks/${parent}`);
  };
  return (
    <>
      {addresses.some((address) => showAddress(address).link) && (
        <Action
          label="Password"
          tone="quiet"
          title={`Show the password of ${stack}?`}
          command={() => ["preview", "password", stack]}
          run={showLogin}
        />
      )}
      <Action
        label="Remove preview"
        tone="danger"
        title={`Remove the preview ${stack}?`}
        command={() => ["preview", "rm", stack]}
        confirmName={stack}
        run={remove}
      >
        <p>
          Its services, volumes and images are deleted, and {parent} stays as it is. A pull request gets a new preview
          with its next commit.
        </p>
      </Action>
    </>
  );
}
