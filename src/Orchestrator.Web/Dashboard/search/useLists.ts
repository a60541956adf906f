import { callApi } from "../api/client";
import { may } from "../api/session";
import type { AnswerOf, Method, RequestOf } from "../api/types";
import { type Result, usePoll } from "../api/useCall";
import type { Lists } from "./entries";

/** Reads the objects that the watch does not deliver. Each list is searched as soon as it has come. */
export function useLists(): { lists: Lists; isLoading: boolean; failed: string[] } {
  const owns = may("own");
  const results = {
    stacks: useList("Api/ListStacks", {}, true),
    volumes: useList("Api/ListVolumes", {}, true),
    trash: useList("Api/ListReplacedFiles", {}, may("view")),
    backups: useList("Api/ListVolumeBackups", {}, true),
    secrets: useList("Api/ListSecrets", {}, may("secrets")),
    sources: useList("GitSources/ListSources", {}, true),
    users: useList("Accounts/ListUsers", {}, owns),
    channels: useList("Alerting/ListAlerts", {}, owns),
  };
  const lists = {
    stacks: results.stacks.data?.stacks,
    volumes: results.volumes.data?.volumes,
    trash: results.trash.data?.files,
    schedules: results.backups.data?.schedules,
    secrets: results.secrets.data?.secrets,
    sources: results.sources.data?.sources,
    users: results.users.data?.users,
    channels: results.channels.data?.channels,
  };
  const all = Object.entries(results);
  return {
    lists,
    isLoading: all.some(([, { atMs, error }]) => !atMs && !error),
    failed: all.filter(([, { error }]) => error).map(([name]) => name),
  };
}

function useList<M extends Method>(method: M, request: RequestOf<M>, isAllowed: boolean): Result<AnswerOf<M> | null> {
  return usePoll(method, 0, async (signal) => (isAllowed ? callApi(method, request, signal) : null));
}
