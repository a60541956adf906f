import { callApi } from "../api/client";
import { loginStore } from "../api/session";
import { Action } from "../ui/Action";
import { Field, type Values } from "../ui/Form";
import { SecretField, TextField } from "../ui/fields";
import { enter } from "./arrival";

export function ChangePassword() {
  const login = loginStore.use();
  if (login?.kind !== "LOGIN_KIND_PASSWORD") return null;
  const change = async ({ password, newPassword, again, code }: Values) => {
    if (newPassword !== again) throw new Error("the two passwords differ");
    enter(await callApi("Auth/LogIn", { user: login.name, password, newPassword, code }));
  };
  return (
    <Action label="Change password" title="Change your password" command={() => ["auth", "password"]} run={change}>
      <Field label="Present password">
        <input name="password" type="password" autocomplete="current-password" required />
      </Field>
      <SecretField label="New password" name="newPassword" minLength={12} required />
      <SecretField label="The same again" name="again" required />
      <TextField label="Code from your app" name="code" required />
      <p>Your other sessions end.</p>
    </Action>
  );
}
