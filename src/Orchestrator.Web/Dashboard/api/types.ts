import type { components, paths } from "api-schema";

/** Answers contain every field, except for messages that are unset. */
type Filled<T> = T extends (infer Item)[]
  ? Filled<Item>[]
  : T extends object
    ? { [Key in keyof Required<T>]: Filled<Required<T>[Key]> | Unset<Required<T>[Key]> }
    : T;
type Unset<T> = T extends unknown[] | string | number | boolean ? never : string extends keyof T ? never : undefined;
type ValueOf<T> = T[keyof T];
type Operation<M extends Method> = paths[`/v1/${M}`]["post"];

export type Method = keyof paths extends `/v1/${infer Name}` ? Name : never;
export type RequestOf<M extends Method> = ValueOf<NonNullable<Operation<M>["requestBody"]>["content"]>;
export type AnswerOf<M extends Method> = Filled<ValueOf<Operation<M>["responses"][200]["content"]>>;
export type Message<Name extends keyof components["schemas"]> = Filled<components["schemas"][Name]>;
