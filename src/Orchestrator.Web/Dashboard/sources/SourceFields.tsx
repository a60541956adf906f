import type { Values } from "../ui/Form";
import { CheckField, ChoiceField, LinesField, MoreFields, NumberField, SecretField, TextField } from "../ui/fields";
import { forges, showSettings, wordOf } from "./settings";
import type { Source } from "./states";

export function SourceFields({ values, source }: { values: Values; source?: Source }) {
  const known = showSettings(source?.settings);
  const text = (label: string, name: string, hint = "") => <TextField {...{ label, name, hint }} value={known[name]} />;
  const check = (label: string, name: string) => <CheckField {...{ label, name }} isSet={!!known[name]} />;
  const hasToken = source?.keys?.hasToken;
  return (
    <>
      <TextField label="Repository" name="url" value={known.url} hint="git@github.com:team/shop.git" required />
      <div class="pair">
        {text("Branch", "branch", "The default one")}
        {text("Or a range of tags", "tags", "1.x")}
        {text("Directory or pattern", "directory", "The top, or stacks/*")}
        {text(values.directory?.includes("*") ? "Start of each stack's name" : "Stack", "stack", "By the directory")}
      </div>
      <SecretField label="Token, for HTTPS and commit statuses" name="token" hint={hasToken ? "Unchanged" : "None"} />
      {check("Each plan waits for an approval", "approve")}
      {check("Undo changes that were made by hand", "repair")}
      {check("Make a preview for each pull request", "previews")}
      <MoreFields>
        <div class="pair">
          {!source && text("Name of the source", "name", "By the repository")}
          {text("Stacks to take over", "adopt", "With their data")}
          {text("Compose files", "file", "Separated by commas")}
          {text("Profiles", "profile")}
          {text("Files with variables", "env-file", ".env")}
          {text("Files with variables for previews", "preview-env-file", "The same")}
          <NumberField label="Seconds between polls" name="every" min={0} step="any" value={known.every} hint="180" />
          <NumberField label="Seconds to come up" name="timeout" min={0} step="any" value={known.timeout} hint="300" />
          {text("SSH host's fingerprint", "host-key", "SHA256:…")}
          {text("User for the token", "user")}
          <ChoiceField
            label="Forge"
            name="forge"
            value={known.forge}
            options={forges.map(wordOf).map((word) => [word, word || "By the host"])}
          />
          {text("Bots whose requests are no forks", "preview-bot")}
          {text("Address of the forge", "forge-url")}
          {text("Address of this page", "dashboard-url")}
        </div>
        <LinesField label="CA of the forge, if it is a private one" name="ca" value={known.ca} />
        {check("Deploy a commit only if it first works on a copy of the data", "rehearse")}
        {check("Do not roll back after a commit has failed", "keep-failed")}
        {check("Decrypt the files of pull requests that come from no fork", "preview-sops")}
        {check("Make previews for forks, too, without data and secrets", "preview-forks")}
        {check("At GitLab, let previews join the pipeline of their request", "preview-statuses")}
        {check("Send the token without TLS", "allow-http")}
        {hasToken && check("Forget the token", "dropToken")}
        {source && check("Give the source my rights in place of its own", "take-over")}
      </MoreFields>
    </>
  );
}
