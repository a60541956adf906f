// The pages that need the YAML library. The editor itself is loaded still later.
export { ApplyPage } from "./ApplyPage";
export { EditPage } from "./EditPage";
export { TemplatesPage } from "./TemplatesPage";
