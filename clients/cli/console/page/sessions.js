// The views of all sessions, and of one.
import { apiError, call, caller, get, url } from "./api.js";
import { ask, button, empty, facts, fill, h, heading, muted, table } from "./dom.js";
import {
  count,
  href,
  identity,
  number,
  parentOf,
  pathLink,
  sessionLink,
  sessionText,
  time,
  visible,
  withoutSuper,
} from "./format.js";
import { polled } from "./tasks.js";

const PAGE_SIZE = 200;
const PROTOCOLS = { GRPC: "gRPC", ZOOKEEPER: "ZooKeeper" };

const COLUMNS = {
  Name: (one) => visible(one.name) || muted("–"),
  Protocol: (one) => PROTOCOLS[one.protocol] ?? muted("unknown"),
  Address: (one) => one.address || muted("–"),
  Identities: (one) => withoutSuper(one.identities.map(identity)).join(", ") || muted("–"),
  Opened: (one) => h("span.clip", {}, time(one.opened_ms)),
  "#Server": (one) => one.server_id || muted("–"),
  "#Timeout": (one) => `${one.timeout_ms / 1000} s`,
  "#Ephemerals": (one) => number(one.ephemerals_count),
};

function list({ sessions, has_more }, after) {
  if (sessions.length === 0 && after) {
    return empty("There are no more. ", h("a", { href: href("sessions") }, "First page"));
  }
  if (sessions.length === 0) return empty("No client has a session.");
  const row = (one) => [
    sessionLink(one.session_id),
    ...Object.values(COLUMNS).map((of) => of(one)),
  ];
  const next = href("sessions", "/", { after: sessions.at(-1).session_id });
  return [
    table(["Session", ...Object.keys(COLUMNS)], sessions.map(row)),
    has_more && h("a", { href: next }, "Next page ›"),
  ];
}

function askToEnd({ session_id, ephemerals_count }) {
  const lost = h("p");
  let told;
  const tell = (ephemerals) => {
    told = ephemerals;
    fill(lost, `Its client loses its locks and ${count(ephemerals, "ephemeral node")}.`);
  };
  const submit = async () => {
    const { session } = await get("sessions", `/${session_id}`);
    if (session.ephemerals_count > told) {
      tell(session.ephemerals_count);
      throw apiError("CONFLICT", "the session has got more nodes meanwhile; confirm again");
    }
    await call("DELETE", url("sessions", `/${session_id}`));
    location.hash = href("sessions");
  };
  tell(ephemerals_count);
  const title = `End session ${session_id}?`;
  ask({ title, body: lost, verb: "End session", kind: "danger", submit });
}

function details({ session, ephemerals, places }) {
  const pairs = Object.entries(COLUMNS).map(([name, of]) => [name.replace("#", ""), of(session)]);
  pairs.push(["Namespaces", session.namespaces.map(visible).join(", ") || muted("–")]);
  const row = (path) => [
    pathLink(path),
    places.includes(path) && pathLink(parentOf(path), "locks"),
  ];
  const end = !caller.read_only && button("End session", () => askToEnd(session));
  const title = `Session ${sessionText(session.session_id)}`;
  return [
    heading(title, "Its client, and what it holds.", end),
    h("div.card.padded", {}, facts(pairs)),
    ephemerals.length < session.ephemerals_count &&
      muted(`The first ${number(ephemerals.length)} of its ephemeral nodes:`),
    ephemerals.length > 0 && table(["Ephemeral node", "In the queue of"], ephemerals.map(row)),
  ];
}

export function sessionsView({ path, query }, signal) {
  if (path !== "/") {
    const one = polled(signal, () => get("sessions", path), details);
    return { element: h("div.page", {}, one) };
  }
  const page = { page_size: PAGE_SIZE, after: query.get("after") ?? 0 };
  const title = heading("Sessions", "The clients of all servers, on both ports.");
  const all = polled(
    signal,
    () => get("sessions", "", page),
    (read) => list(read, page.after),
  );
  return { element: h("div.page.stack", {}, title, all) };
}
