// The console's HTTP API. Credentials stay in this tab, and go with each request as a header: a
// cookie, or the browser's own dialog, would also be sent for the requests of other sites.
import { encodePath } from "./format.js";

// What /v1/whoami has said.
export const caller = { identities: [], administrator: false, read_only: false, root: "" };

// Has the event "stale" when a read with which a view keeps itself up to date is overdue or has
// found no server, and "fresh" when such a read has been answered.
export const reads = new EventTarget();
const REFRESHING_ROUTES = ["nodes", "queues", "sessions", "namespaces"];
const OVERDUE_MS = 3000;

// Returns true for the errors that say nothing about what was asked for.
export const isUnanswered = (error) =>
  ["NO_CONSOLE", "NO_SERVER", "NO_LEADER", "BEHIND", "TIMEOUT"].includes(error.reason);

// Has the event "write" before each request that may change something.
export const writes = new EventTarget();

export const credential = () => sessionStorage.getItem("credential");

export function apiError(reason, message, metadata = {}) {
  return Object.assign(new Error(message), { reason, metadata });
}

// The id of a session from ZooKeeper has more digits than a Number, and becomes a string.
const parse = (text) =>
  JSON.parse(text, (_, value, context) =>
    typeof value === "number" && !Number.isSafeInteger(value) ? (context?.source ?? value) : value,
  );

// Relative, so that a proxy may serve the console below a path. `query`: an object or pairs.
export function url(route, path, query = {}) {
  // The browser would resolve these, and so ask for another node or another route.
  if (/\/\.\.?(\/|$)/.test(path)) throw apiError("INVALID_PATH", 'a name cannot be "." or ".."');
  const search = new URLSearchParams(query).toString();
  return `v1/${route}${encodePath(path)}${search && `?${search}`}`;
}

export const asLatin1 = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");

export async function send(method, target, { as = credential(), headers = {}, ...options } = {}) {
  if (as) headers["Pando-Auth"] = asLatin1(new TextEncoder().encode(as));
  if (method !== "GET" && !/[?&]dry_run=/.test(target)) writes.dispatchEvent(new Event("write"));
  const response = await fetch(target, { method, headers, ...options }).catch(() => {
    const doubt = method === "GET" ? "" : "; the change may have been made";
    throw apiError("NO_CONSOLE", `check that \`pando console\` still runs${doubt}`);
  });
  if (response.ok) return response;
  const error = await response.json().catch(() => ({}));
  const message = error.message ?? `the response has the HTTP status ${response.status}`;
  throw apiError(error.reason ?? "NO_CONSOLE", message, error.metadata);
}

export async function call(method, target, options) {
  const response = await send(method, target, options);
  const result = parse(await response.text());
  return response.headers.has("ETag") ? { ...result, etag: response.headers.get("ETag") } : result;
}

export async function get(route, path = "", query = {}) {
  const read = call("GET", url(route, path, query));
  if (!REFRESHING_ROUTES.includes(route)) return read;
  const tell = (isStale) => reads.dispatchEvent(new Event(isStale ? "stale" : "fresh"));
  const overdue = setTimeout(tell, OVERDUE_MS, true);
  const isStale = await read.then(() => false, isUnanswered);
  clearTimeout(overdue);
  tell(isStale);
  return read;
}

// Runs `operation` on the node at `path` if its `subject`, a revision, is still `number`, and
// returns the result. A version alone would not do: it starts again when a node is created anew.
export async function writeIf(path, subject, number, operation) {
  const body = JSON.stringify({
    compares: [{ path, subject, relation: "EQUAL", number }],
    then_operations: [operation],
  });
  try {
    return (await call("POST", url("transactions", ""), { body })).results[0];
  } catch (error) {
    if (error.reason !== "COMPARE_FAILED") throw error;
  }
  const how =
    subject === "CREATE_REVISION" ? "been deleted, and perhaps created again," : "changed";
  throw apiError("BAD_VERSION", `the node has ${how} meanwhile`);
}

// Returns all that the caller may see. `as`: another credential; null for none.
export async function allNamespaces(as) {
  let all = [];
  for (let page = { has_more: true }; page.has_more; all = all.concat(page.namespaces)) {
    const place = { after: all.at(-1)?.path ?? "", page_token: page.next_page_token ?? "" };
    page = await call("GET", url("namespaces", "", place), { as });
  }
  return all;
}

// Yields the names of a watch's events, and throws the error with which the watch has ended.
// EventSource cannot send credentials in a header.
export async function* eventNames(targets, signal) {
  const response = await send("GET", url("watch", "", [...targets, ["without_data", ""]]), {
    signal,
  });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const events = (rest + part.value).split("\n\n");
      rest = events.pop();
      for (const event of events) {
        const name = event.match(/^event: (.*)/m)?.[1];
        if (name === "end") {
          const { reason, message, metadata } = JSON.parse(event.split("\ndata: ")[1]);
          throw apiError(reason, message, metadata);
        }
        if (name) yield name;
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
  throw apiError("NO_CONSOLE", "the console has closed the watch");
}
