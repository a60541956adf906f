// Deploys a stack with a client whose types are generated from the OpenAPI file, and prints the verdict.
import type { paths } from "api-schema";
import createClient from "openapi-fetch";

const [baseUrl, stack, compose] = process.argv.slice(2);
const client = createClient<paths>({ baseUrl, headers: { authorization: `Bearer ${process.env.TOKEN}` } });
const { data, error } = await client.POST("/v1/Api/ApplyCompose", { body: { stack, compose, wait: true } });
const answer = data ?? error;
console.log("verdict" in answer ? `${answer.verdict?.state} ${answer.verdict?.message}` : JSON.stringify(answer));
