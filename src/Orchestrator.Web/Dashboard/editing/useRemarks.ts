import { useEffect, useState } from "preact/hooks";
import { callApi } from "../api/client";
import type { Message, RequestOf } from "../api/types";

export interface Remark {
  severity: "error" | "warning";
  /** It is 0 if the remark is about no line of the editor. */
  line: number;
  column: number;
  text: string;
}

interface Check {
  remarks: Remark[];
  missingVariables: string[];
  missingFiles: string[];
}

const pauseMs = 500;
const unchecked: Check = { remarks: [], missingVariables: [], missingFiles: [] };

/** Lets the server check the file when the typing pauses. A failed check shows nothing, because the plan checks again. */
export function useRemarks(project: RequestOf<"Api/CheckCompose">): Check {
  const [remarks, setRemarks] = useState(unchecked);
  useEffect(() => {
    if (!project.stack || !project.compose?.trim()) return setRemarks(unchecked);
    const stop = new AbortController();
    const check = () =>
      callApi("Api/CheckCompose", project, stop.signal).then(
        ({ errors, warnings, ...missing }) =>
          setRemarks({ ...missing, remarks: [...errors.map(toRemark("error")), ...warnings.map(toRemark("warning"))] }),
        () => stop.signal.aborted || setRemarks(unchecked),
      );
    const timer = setTimeout(check, pauseMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [JSON.stringify(project)]);
  return remarks;
}

function toRemark(severity: Remark["severity"]) {
  return ({ file, line, column, field, message }: Message<"ComposeRemark">): Remark => {
    const isHere = file === "compose.yaml";
    const place = isHere || !file ? "" : file + (line ? `:${line}` : "");
    return { severity, line: isHere ? line : 0, column, text: [place, field, message].filter(Boolean).join(": ") };
  };
}
