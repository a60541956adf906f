import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { formatTime } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Command, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";
import { StateBadge } from "./marks";
import type { State } from "./states";

type Image = Message<"ServiceImage">;

const states: Record<Image["status"], State> = {
  IMAGE_STATUS_UNKNOWN: ["warn", "Unknown"],
  IMAGE_STATUS_CURRENT: ["good", "Current"],
  IMAGE_STATUS_OUTDATED: ["info", "New digest"],
  IMAGE_STATUS_PINNED: ["idle", "Pinned"],
  IMAGE_STATUS_LOCAL: ["idle", "Made on a machine"],
};

const columns: Column<Image>[] = [
  textColumn(
    "Service",
    ({ service }) => service,
    ({ service }) => linkTo(`services/${service}`),
  ),
  {
    title: "Image",
    sort: ({ image }) => image,
    cell: ({ image }) => <span class="sentence">{image.split("@")[0]}</span>,
  },
  {
    title: "State",
    sort: (image) => (image.newDigest ? 0 : 1),
    cell: (image) => (
      <>
        <StateBadge state={states[image.status] ?? states.IMAGE_STATUS_UNKNOWN} />{" "}
        <small>
          <Prose text={describePlan(image)} />
        </small>
      </>
    ),
  },
  textColumn("Newer tags", (image) => image.newerTags.join(", ")),
  actionColumn((image) => <ImageActions image={image} />),
];

export function ImagesPage() {
  return (
    <Page
      title="New images"
      about="An update keeps the tag, and takes its new digest. A newer tag is an edit of the stack."
    >
      <div class="card">
        {/* Registries limit their requests, so the page asks only when it is opened. */}
        <Loaded result={useCall("Api/ListOutdated", {}, 0)}>
          {({ images }) => (
            <Table
              rows={images}
              columns={columns}
              keyOf={(row) => row.service}
              sortBy="State"
              pageSize={500}
              empty="No service runs yet."
            />
          )}
        </Loaded>
      </div>
      <Command words={["image", "outdated"]} />
    </Page>
  );
}

function describePlan({ status, newDigest, problem, plan, updateMs }: Image): string {
  const isPassed = status === "IMAGE_STATUS_PINNED" && newDigest;
  return [
    problem,
    isPassed && "the tag has a new digest",
    plan,
    Number(updateMs) && `from ${formatTime(Number(updateMs))}`,
  ]
    .filter(Boolean)
    .join("; ");
}

function ImageActions({ image: { service, status, newDigest, newerTags } }: { image: Image }) {
  const [stack = "", name] = service.split("/");
  if (!may("deploy", stack)) return null;
  return (
    <>
      {newerTags.length > 0 && <a href={linkTo(`edit/${stack}`, { service: name })}>Change the tag</a>}
      {status === "IMAGE_STATUS_OUTDATED" && (
        <Action
          label="Update"
          title={`Update the image of ${service}?`}
          command={({ retry }) => ["image", "update", service, ...(retry ? ["--retry"] : [])]}
          run={(values) => update(service, values)}
        >
          <p>
            A rollout gives the replicas the digest that the tag has then. Now it is <code>{shorten(newDigest)}</code>.
          </p>
          <CheckField label="Also if this digest has failed or was rolled back" name="retry" />
        </Action>
      )}
    </>
  );
}

async function update(service: string, { retry }: Values): Promise<Outcome> {
  const { digest, revision, snapshots } = await callApi("Api/UpdateImage", { service, retry: !!retry });
  return new Outcome(
    `${service} ${Number(revision) ? "is being updated to" : "already has"} ${shorten(digest)}`,
    <>
      <p>The page of the service shows the rollout.</p>
      {snapshots.map(({ volume, name }) => (
        <p key={volume}>
          The snapshot <code>{name}</code> of {volume} has the data from before.
        </p>
      ))}
    </>,
  );
}

function shorten(digest: string): string {
  return digest.replace(/.*:/, "").slice(0, 12);
}
