// Reads the queue of a lock, and works out who holds the lock and since when.
//
// A queue is { places, total, note }. A place is { path, token, session, mode, data, queuedMs,
// holds, heldMs }. `holds` is undefined if the nodes that the user may read do not tell, and
// `heldMs` if the history does not.
import { get } from "./api.js";
import { childOf, nameOf, parentOf, size } from "./format.js";

const PLACES_MAX = 100;
// The data of a queue's nodes is read at each poll, unless all of it together is larger than this.
const QUEUE_DATA_BYTES_MAX = 256 * 1024;
const HISTORY_PAGES_MAX = 5;

// These are the names of services/foundation/model/contender.h and place_name.h.
const PLACE = /^session-[0-9a-f]{16}/;
const CONTENDER = /^(?!pando[_-]holder).*(lock-|latch-|lease-|__(READ|WRIT|r?lock)__)\d{10}$/;
const KAZOO_LEASE = /^[0-9a-f]{32}$/;
const READER = /__READ__|__rlock__|^session-.*-shared$/;

const isInQueue = (name) => PLACE.test(name) || CONTENDER.test(name);

// Returns true if the node `other` makes the younger `place` wait, or takes one of its permits.
function blocks(other, place) {
  const [name, own] = [nameOf(other), nameOf(place.path)];
  return isInQueue(name) && !(READER.test(name) && READER.test(own));
}

// Returns the entries of the history for the deletions at and below `path` after `revision`, oldest
// first. Returns null if the history does not have them all, or if there is too much to read.
async function deletionsAfter(path, revision) {
  const query = { history: "", recursive: "", without_data: "", start_revision: revision + 1 };
  const deletions = [];
  let page_token = "";
  for (let pages = 0; pages < HISTORY_PAGES_MAX; pages++) {
    const page = await get("nodes", path, { ...query, page_token }).catch((error) => {
      if (error.reason !== "COMPACTED") throw error;
    });
    if (!page) return null;
    deletions.push(...page.entries.filter(({ event }) => event.kind === "DELETED"));
    page_token = page.next_page_token;
    if (!page_token) return deletions;
  }
  return null;
}

// Returns the deletion that has given the lock to `place`, or undefined if it did not have to wait.
// `ahead` is the number of older places that still hold the lock.
function handOver(place, ahead, deletions) {
  if (parentOf(place.path).endsWith("/leases")) {
    // A client of Curator's semaphore leaves the inner lock as soon as its lease counts.
    return deletions.find(
      ({ event: { path, stat } }) =>
        parentOf(path).endsWith("/locks") &&
        stat.ephemeral_owner === place.session &&
        stat.create_revision < place.token,
    );
  }
  const older = deletions.filter(
    ({ event: { path, stat } }) => stat.create_revision < place.token && blocks(path, place),
  );
  // The place got the lock when the number of older ones fell below the number of permits.
  return older.at(place.permits ? ahead - place.permits : -1);
}

// Sets `heldMs` of the holders. No node has that time, so it comes from the history. `known` has
// the times of the poll before by fencing token, because they do not change.
async function addTimesOfHolding(path, places, known) {
  const holders = places.filter(({ holds }) => holds);
  const isKazooLease = (place) => KAZOO_LEASE.test(nameOf(place.path));
  const fresh = holders.filter((place) => !known.has(place.token) && !isKazooLease(place));
  const oldest = Math.min(...fresh.map(({ token }) => token));
  const deletions = fresh.length > 0 && (await deletionsAfter(path, oldest));
  holders.forEach((place, ahead) => {
    // A client of kazoo's semaphore creates its lease only when it may hold it.
    if (isKazooLease(place)) place.heldMs = place.queuedMs;
    else if (known.has(place.token)) place.heldMs = known.get(place.token);
    else if (deletions) {
      const later = deletions.filter(
        ({ event }) => event.revision > place.token && event.revision <= place.readAt,
      );
      place.heldMs = handOver(place, ahead, later)?.time_ms ?? place.queuedMs;
    }
  });
}

async function pandoQueue(path) {
  const queue = await get("queues", path);
  const holders = queue.holder ? [queue.holder, ...queue.other_holders] : [];
  const places = [...holders, ...queue.waiting].map((place, i) => ({
    path: place.ownership_path,
    token: place.fencing_token,
    session: place.session_id,
    mode: place.mode.toLowerCase() + (place.permits ? ` of ${place.permits}` : ""),
    permits: place.permits,
    data: place.data,
    queuedMs: place.since_ms,
    holds: i < holders.length,
    readAt: queue.revision,
  }));
  return { places, total: queue.holders_count + queue.waiting_count };
}

// The read/write locks of Curator and kazoo have the mode in the names of their nodes.
function zooKeeperMode(name) {
  if (KAZOO_LEASE.test(name) || name.includes("lease-")) return "ZooKeeper, semaphore";
  if (READER.test(name)) return "ZooKeeper, read";
  return name.includes("__WRIT__") ? "ZooKeeper, write" : "ZooKeeper";
}

// Reads the children of `path`, which need not exist. Its places are in the order of their
// creation, and `unseen` counts the children that are hidden or do not fit one page.
async function listPlaces(path) {
  const list = (more) =>
    get("nodes", path, { children: "", with_stat: "", page_size: 10_000, ...more }).catch(
      (error) => {
        if (error.reason !== "NO_NODE") throw error;
        return { entries: [], stat: { children_count: 0 } };
      },
    );
  let page = await list();
  // The recipes put the name or the address of a client into the data of its node.
  const bytes = page.entries.reduce((sum, { stat }) => sum + (stat?.data_length ?? 0), 0);
  const lacksData = bytes > QUEUE_DATA_BYTES_MAX;
  // A list with data fails if one of the nodes may not be read.
  if (bytes > 0 && !lacksData && page.entries.every(({ stat }) => stat))
    page = await list({ with_data: "" });
  const readable = page.entries.filter(({ stat }) => stat);
  const places = readable
    .filter(({ name }) => isInQueue(name) || KAZOO_LEASE.test(name))
    .map(({ name, stat, data }) => ({
      path: childOf(path, name),
      token: stat.create_revision,
      session: stat.ephemeral_owner,
      mode: zooKeeperMode(name),
      name,
      data,
      queuedMs: stat.ctime_ms,
      readAt: page.revision,
    }))
    .sort((a, b) => a.token - b.token);
  const hasLeases = page.entries.some(({ name }) => name === "leases");
  return { places, unseen: page.stat.children_count - readable.length, lacksData, hasLeases };
}

// The clients of a semaphore queue for an inner lock. The first of them waits there for a permit.
// kazoo's creates its lease only when it has one, whereas Curator's creates it before it waits.
function semaphorePlaces(leases, inner, isOfCurator) {
  const [first] = inner;
  const pending =
    isOfCurator &&
    leases.findLast(({ session, token }) => session === first?.session && token > first.token);
  const mode = zooKeeperMode("lease-");
  return [
    ...leases.filter((place) => place !== pending).map((place) => ({ ...place, holds: true })),
    ...inner.map((place) => ({ ...place, mode, holds: false })),
  ];
}

function lockPlaces(places) {
  const waiter = places.findIndex((place, i) => i > 0 && blocks(places[i - 1].path, place));
  return places.map((place, i) => ({ ...place, holds: waiter === -1 || i < waiter }));
}

async function zooKeeperQueue(path) {
  const top = await listPlaces(path);
  const isSemaphore = top.hasLeases || top.places.some(({ name }) => KAZOO_LEASE.test(name));
  const leases = top.hasLeases ? await listPlaces(childOf(path, "leases")) : top;
  const inner =
    isSemaphore && (await listPlaces(top.hasLeases ? childOf(path, "locks") : `${path}-__lock__`));
  const lists = isSemaphore ? [leases, inner] : [top];
  const places = isSemaphore
    ? semaphorePlaces(leases.places, inner.places, top.hasLeases)
    : lockPlaces(top.places);
  const unseen = lists.reduce((sum, list) => sum + list.unseen, 0);
  if (unseen > 0) for (const place of places) place.holds = undefined;
  const note =
    lists.some(({ lacksData }) => lacksData) &&
    `The nodes have more than ${size(QUEUE_DATA_BYTES_MAX)} of data, so their names are shown instead.`;
  return { places, total: places.length + unseen, note };
}

// Returns the `locks` of a search without the inner locks of semaphores, whose clients belong to
// the queues of those semaphores.
export function withoutInnerLocks(locks) {
  const paths = new Set(locks.filter(({ recipe }) => recipe !== "PANDO").map(({ path }) => path));
  return locks.filter(({ path, recipe }) => {
    const outer = path.replace(/(-__lock__|\/locks)$/, "");
    return recipe === "PANDO" || outer === path || !paths.has(outer);
  });
}

// `before` is the result for the same lock at the last poll, if there is one.
export async function readQueue({ path, recipe }, before) {
  const queue = await (recipe === "PANDO" ? pandoQueue : zooKeeperQueue)(path);
  const places = queue.places.slice(0, PLACES_MAX);
  const held = before?.places.filter(({ holds }) => holds) ?? [];
  await addTimesOfHolding(path, places, new Map(held.map((one) => [one.token, one.heldMs])));
  // The view is drawn again only if its queues differ.
  return { ...queue, places: places.map(({ readAt: _, ...place }) => place) };
}
