// Putting a node or a subtree back as it was.
import { apiError, get } from "./api.js";
import { checkbox, field, h } from "./dom.js";
import { visible } from "./format.js";
import { askWithPlan } from "./plan.js";

// Deletions that follow each other this closely count as one.
const DELETION_PAUSE_MS_MAX = 2000;

// Yields the changes of a subtree up to `end_revision`, the newest first. 0: up to the present.
async function* changesBefore(path, end_revision) {
  const query = {
    history: "",
    newest_first: "",
    recursive: "",
    without_data: "",
    page_size: 2000,
    end_revision,
  };
  let page = { next_page_token: "" };
  do {
    page = await get("nodes", path, { ...query, page_token: page.next_page_token });
    yield* page.entries;
  } while (page.next_page_token);
}

// A large subtree, and any that a ZooKeeper client deletes, goes in many steps with its top last.
// Returns the revision before the first of them.
async function revisionBeforeDeletion(path, revision) {
  let first;
  for await (const entry of changesBefore(path, revision)) {
    if (entry.event.stat.ephemeral_owner) continue;
    if (first?.time_ms - entry.time_ms > DELETION_PAUSE_MS_MAX) break;
    if (entry.event.kind === "DELETED") first = entry;
    else if (entry.event.kind === "CREATED" && entry.event.path === path && first) break;
  }
  if (!first) throw apiError("NO_NODE", "the change log has no deletion here that you can undo");
  return first.event.revision - 1;
}

// The page shows times in the browser's zone, which the console does not know.
function withTimeZone(text) {
  const isLocalTime = /^\d{4}-\d\d-\d\d[ T]\d\d:\d\d(:\d\d)?$/.test(text);
  return (isLocalTime && new Date(text.replace(" ", "T")).toJSON()) || text;
}

// `findRevision` gives the revision to offer first. Without it, the user has to name one.
function askToUndo(path, { findRevision, isRecursive }, onDone) {
  const to = h("input", { spellcheck: "false", required: !findRevision });
  const recursive = checkbox("With all nodes below", isRecursive);
  const partial = checkbox("Skip nodes that cannot be put back");
  const request = async () => {
    to.value ||= await findRevision();
    return {
      query: {
        to: withTimeZone(to.value.trim()),
        only_node: !recursive.input.checked,
        partial: partial.input.checked,
      },
    };
  };
  askWithPlan({
    title: `Restore ${visible(path)}`,
    verb: "Restore",
    fields: [
      field("Back to a revision, a time (2025-03-01 14:30) or an age (10m)", to),
      recursive.element,
      partial.element,
    ],
    route: "undo",
    path,
    request,
    isComplete: Boolean(findRevision),
    onDone,
  });
}

export const askToRestoreSubtree = (path, onDone) => askToUndo(path, { isRecursive: true }, onDone);

export const askToRestoreVersion = (path, revision, onDone) =>
  askToUndo(path, { findRevision: () => revision, isRecursive: false }, onDone);

// `revision`: of the deletion; 0 for the last one.
export const askToRestoreDeleted = (path, revision, onDone) =>
  askToUndo(
    path,
    { findRevision: () => revisionBeforeDeletion(path, revision), isRecursive: true },
    onDone,
  );
