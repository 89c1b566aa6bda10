// The tab with a node's changes, as far as the change log has them, and the diff of each.
import { aclChange } from "./acl.js";
import { caller, get } from "./api.js";
import { diff } from "./diff.js";
import { badge, button, checkbox, empty, fill, h, muted, problem } from "./dom.js";
import { clock, count, preciseTime, sessionText, visible, withoutSuper } from "./format.js";
import { coalesced } from "./tasks.js";
import { askToRestoreDeleted, askToRestoreSubtree, askToRestoreVersion } from "./undo.js";

const PAGE_SIZE = 50;
const KINDS = {
  CREATED: ["created", "good"],
  DELETED: ["deleted", "bad"],
  DATA_CHANGED: ["set", ""],
  ACL_CHANGED: ["ACL", "warn"],
};

function authorOf({ author }) {
  if (!author) return "unknown";
  const session = author.session_id !== 0 && `session ${sessionText(author.session_id)}`;
  const identities = withoutSuper(author.identities.split(" ")).join(" ");
  const parts = [author.name, identities, !author.name && session].filter(Boolean);
  return visible(parts.join(" · ")) || "anonymous, or the ensemble";
}

async function diffOf({ path, revision, kind }) {
  const at = (when) =>
    get("nodes", path, { json: "", revision: when }).catch((error) => {
      if (error.reason !== "NO_NODE") throw error;
      return {};
    });
  try {
    if (kind === "ACL_CHANGED") return await aclChange(path, revision);
    // A transaction may have deleted the node and created it again.
    const before = kind === "CREATED" ? {} : at(revision - 1);
    const after = kind === "DELETED" ? {} : at(revision);
    return await diff(...(await Promise.all([before, after])));
  } catch (error) {
    return problem(error);
  }
}

function actions({ path, revision, kind, stat }, onDone) {
  if (caller.read_only || stat.ephemeral_owner) return null;
  const keepsAcl = kind !== "ACL_CHANGED";
  const restore = (label, to) =>
    button(label, () => askToRestoreVersion(path, { revision: to, keepsAcl }, onDone));
  const buttons =
    kind === "DELETED"
      ? button("Undo the deletion", () => askToRestoreDeleted(path, revision, onDone))
      : [
          kind !== "CREATED" && restore("Restore the version before", revision - 1),
          restore("Restore this version", revision),
        ];
  return h("div.actions", {}, buttons);
}

function item(entry, withPath, onDone) {
  const { event } = entry;
  const body = h("div", {}, empty("Loading…"));
  const summary = h(
    "summary",
    {},
    badge(...(KINDS[event.kind] ?? [event.kind])),
    withPath
      ? h("strong.clip", { title: visible(event.path) }, visible(event.path))
      : h("strong", {}, `version ${event.stat.version}`),
    h("span", {}, preciseTime(entry.time_ms)),
    h("span.muted.spacer.clip", {}, authorOf(entry)),
    muted(`revision ${event.revision}`),
  );
  const ontoggle = async ({ target }) => target.open && fill(body, await diffOf(event));
  return h("details.change", { ontoggle }, summary, body, actions(event, onDone));
}

// Reads only as many changes as it shows. `update` adds those that have been made since.
function changeList(path, recursive, onDone) {
  const about = h("div", {}, muted("Loading…"));
  const list = h("div.card.changes", { hidden: true });
  const more = button("Older changes", () => {
    wanted = list.children.length + PAGE_SIZE;
    update();
  });
  more.hidden = true;
  const element = h("div.stack", {}, about, list, more);
  let wanted = PAGE_SIZE;
  let newest = 0; // the revision of the first row
  let oldest; // the page of the last row

  const read = (query) =>
    get("nodes", path, {
      history: "",
      newest_first: "",
      without_data: "",
      recursive,
      page_size: PAGE_SIZE,
      ...query,
    });
  const rows = (entries) => entries.map((entry) => item(entry, recursive, onDone));
  // Returns false if the list has to start anew, because too much has changed.
  const addNewer = async () => {
    const page = await read({ start_revision: newest + 1 }).catch((error) => {
      if (error.reason !== "COMPACTED") throw error;
    });
    if (!page || page.next_page_token || list.children.length > wanted + 4 * PAGE_SIZE)
      return false;
    list.prepend(...rows(page.entries));
    newest = page.entries[0]?.event.revision ?? newest;
    return true;
  };
  const addOlder = async () => {
    const page = await read({ page_token: oldest?.next_page_token ?? "" });
    if (!oldest) fill(list);
    oldest = page;
    list.append(...rows(page.entries));
    list.hidden = !list.firstChild;
    if (newest !== 0 || list.hidden) return;
    newest = page.entries[0].event.revision;
    list.firstChild.open = true;
  };
  const load = async () => {
    if (newest === 0 || !(await addNewer())) {
      [newest, oldest] = [0, undefined];
      await addOlder();
    }
    while (oldest.next_page_token && list.children.length < wanted && element.isConnected)
      await addOlder();
    more.hidden = !oldest.next_page_token;
    const shown = count(list.children.length, "change");
    const since = oldest.oldest_revision > 1 ? ` since revision ${oldest.oldest_revision}` : "";
    // The page does not watch the nodes below.
    const part = recursive ? ` that you may see, as of ${clock(Date.now())}` : "";
    fill(about, muted(more.hidden ? shown + since : `The newest ${shown}`, part, "."));
  };
  // The change log may have dropped the next page while the user was reading. The list then starts
  // anew.
  const loadOrRestart = () =>
    load().catch((error) => {
      if (error.reason !== "COMPACTED") throw error;
      newest = 0;
      return load();
    });
  const showError = (error) =>
    fill(
      about,
      problem(error, () => update()),
    );
  const update = coalesced(() => loadOrRestart().catch(showError), 500);
  return { element, update };
}

export function historyTab(path, refresh) {
  const show = () => changes.update();
  const onDone = () => {
    refresh();
    show();
  };
  let changes = changeList(path, false, onDone);
  const below = checkbox("Include the nodes below");
  below.input.addEventListener("change", () => {
    changes.element.remove();
    changes = changeList(path, below.input.checked, onDone);
    element.append(changes.element);
    show();
  });
  const restore =
    !caller.read_only && button("Restore to a time", () => askToRestoreSubtree(path, onDone));
  const element = h(
    "div.stack",
    {},
    h("div.bar", {}, below.element, h("span.spacer"), restore),
    changes.element,
  );
  return { element, show };
}
