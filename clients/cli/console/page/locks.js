// The view of locks and elections, each with its queue.
import { caller, get, isUnanswered } from "./api.js";
import { badge, button, empty, h, heading, muted, table } from "./dom.js";
import { clock, count, href, leftOut, pathLink, sessionLink, time, visible } from "./format.js";
import { readQueue, withoutInnerLocks } from "./queues.js";
import { polled } from "./tasks.js";

const POLL_MS = 2000;
const QUEUES_MAX = 20;
// To find locks the servers walk the tree. A larger one is walked less often.
const WALKED_NODES_PER_SECOND_MAX = 5000;

// By session. Only administrators see them, and only those of the first page are worth a request.
async function clientNames() {
  if (!caller.administrator) return new Map();
  const { sessions } = await get("sessions").catch(() => ({ sessions: [] }));
  return new Map(sessions.map((one) => [one.session_id, one.name || one.address]));
}

// Returns the data by which a client names itself, or `otherwise` if none of it could be seen.
const clientOf = (data, otherwise) =>
  visible(/[^\s\p{C}]/u.test(data ?? "") ? data : otherwise).slice(0, 200);

function placeRow({ holds, session, mode, name, data, queuedMs, heldMs, token }, names) {
  const client = clientOf(data, name ?? (names.get(session) || "–"));
  return [
    holds ? badge("holds", "good") : badge(holds === false ? "waits" : "queued"),
    session ? sessionLink(session) : muted("–"),
    mode,
    h("span", { title: name && visible(name) }, client),
    time(queuedMs),
    holds ? time(heldMs ?? 0) : muted("–"),
    token,
  ];
}

// `earlier` has the queues of the last poll.
async function queueOf(lock, earlier) {
  const before = earlier.find(({ path, recipe }) => path === lock.path && recipe === lock.recipe);
  // One lock that is gone or hidden is no reason to show none.
  const queue = await readQueue(lock, before).catch((error) => {
    if (isUnanswered(error)) throw error;
    return { places: [], error: error.message };
  });
  return { ...queue, path: lock.path, recipe: lock.recipe };
}

function render({ queues, names, others, complete, unreadable, asOf }) {
  const headings = ["Place", "Session", "Mode", "Client", "Queued", "Held since", "#Fencing token"];
  const section = ({ path, places, total, error, note }) =>
    h(
      "section.stack.tight.queue",
      {},
      h(
        "div.bar",
        {},
        h("h2", {}, pathLink(path)),
        muted(error ?? count(total, "client"), places.length < total && `; ${places.length} shown`),
      ),
      note && muted(note),
      places.length > 0 &&
        table(
          headings,
          places.map((place) => placeRow(place, names)),
        ),
    );
  const row = ({ path, places_count }) => [pathLink(path, "locks"), places_count];
  return [
    !complete && h("p.notice.warn", {}, "The search stopped early. Choose a subtree for the rest."),
    unreadable > 0 && h("p.notice.warn", {}, leftOut(unreadable)),
    queues.length === 0 &&
      empty(
        complete && unreadable === 0
          ? `Nobody holds a lock here${asOf ? `, as of ${asOf}` : ""}.`
          : "No lock was found in the part that was searched.",
      ),
    asOf &&
      muted(
        `This tree is large, so it is searched less often; last at ${asOf}. Find locks searches now.`,
      ),
    queues.map(section),
    others.length > 0 && table(["More locks", "#Clients"], others.map(row)),
  ];
}

const pauseMsOf = ({ scanned }) => (1000 * scanned) / WALKED_NODES_PER_SECOND_MAX;

export function locksView({ path }, signal) {
  let found;
  let queues = [];
  const load = async () => {
    if (!found || Date.now() - found.at >= pauseMsOf(found))
      found = { at: Date.now(), ...(await get("locks", path)) };
    const { complete, unreadable } = found;
    const locks = withoutInnerLocks(found.locks);
    const asOf = pauseMsOf(found) > POLL_MS && clock(found.at);
    queues = await Promise.all(locks.slice(0, QUEUES_MAX).map((lock) => queueOf(lock, queues)));
    const names = queues.length > 0 && (await clientNames());
    return { queues, names, others: locks.slice(QUEUES_MAX), complete, unreadable, asOf };
  };
  const below = h("input", { value: path, "aria-label": "Below", spellcheck: "false" });
  const onsubmit = (event) => {
    event.preventDefault();
    found = undefined;
    location.hash = href("locks", `/${below.value.replace(/^\/|\/$/g, "")}`);
  };
  const find = button("Find locks", onsubmit);
  const form = h("form.bar", { onsubmit }, muted("Below"), below, find);
  const title = heading(
    "Locks",
    "Who holds each lock or leads each election, and who waits.",
    form,
  );
  return { element: h("div.page.stack", {}, title, polled(signal, load, render, POLL_MS)) };
}
