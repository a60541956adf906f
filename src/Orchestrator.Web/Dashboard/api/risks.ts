import { Store } from "./Store";

/** The cluster has refused a change until a person accepts these risks. */
export class Risky extends Error {
  constructor(
    message: string,
    readonly ids: string[],
  ) {
    super(message);
  }
}

export interface RiskQuestion {
  risks: string[];
  answer: (accepts: boolean) => void;
}

export const riskStore = new Store<RiskQuestion | undefined>(undefined);

/** Makes a call, and repeats it if the user accepts the risks for which it was refused. */
export async function withConsent<R, T>(request: R, call: (request: R) => Promise<T>): Promise<T> {
  try {
    return await call(request);
  } catch (error) {
    const { accept = [] } = request as { accept?: string[] };
    if (!(error instanceof Risky) || error.ids.every((id) => accept.includes(id))) throw error;
    if (!(await ask(error.message.split("\n")))) throw new Error("nothing was changed");
    return withConsent({ ...request, accept: [...accept, ...error.ids] }, call);
  }
}

function ask(risks: string[]): Promise<boolean> {
  riskStore.value?.answer(false);
  return new Promise((resolve) => {
    const answer = (accepts: boolean) => {
      if (riskStore.value?.answer === answer) riskStore.set(undefined);
      resolve(accepts);
    };
    riskStore.set({ risks, answer });
  });
}
