// The panel of one node: its path, what can be done to it, and its tabs.
import { markVerified } from "./account.js";
import { aclTab } from "./acl.js";
import { call, caller, get, isUnanswered, url } from "./api.js";
import { childrenTable } from "./children.js";
import { dataTab, hasDraft } from "./data.js";
import { askToDelete } from "./delete.js";
import { ask, badge, button, checkbox, facts, field, fill, h, muted, problem } from "./dom.js";
import {
  ancestorsOf,
  childOf,
  count,
  href,
  nameOf,
  number,
  parentOf,
  sessionLink,
  size,
  time,
  visible,
} from "./format.js";
import { historyTab } from "./history.js";
import { isFinal } from "./tasks.js";
import { askToExport, askToImport, askToMove } from "./transfer.js";
import { askToRestoreDeleted } from "./undo.js";

function statTab() {
  const element = h("div.card.padded");
  const show = ({ stat }) => {
    const rows = [
      ["Created", time(stat.ctime_ms)],
      ["Modified", time(stat.mtime_ms)],
      ["Owner", stat.ephemeral_owner ? sessionLink(stat.ephemeral_owner) : "none"],
      ["Create revision", stat.create_revision],
      ["Modify revision", stat.modify_revision],
      ["Children revision", stat.children_revision],
      ["Version", stat.version],
      ["ACL version", stat.acl_version],
      ["Children version", stat.children_version],
      ["Data", count(stat.data_length, "byte")],
      ["Children", number(stat.children_count)],
    ];
    fill(element, facts(rows));
  };
  return { element, show };
}

const TABS = {
  data: ["Data", dataTab],
  stat: ["Stat", statTab],
  acl: ["ACL", aclTab],
  history: ["History", historyTab],
};

// `name`: what the field starts with.
function askToCreate(parent, name, refresh) {
  const input = h("input", { value: name, spellcheck: "false" });
  const data = h("textarea.short", { spellcheck: "false" });
  const sequential = checkbox("Append a sequence number");
  const submit = async () => {
    const query = { parents: "", sequential: sequential.input.checked };
    const target = url("nodes", childOf(parent, input.value), query);
    location.hash = href("tree", (await call("POST", target, { body: data.value })).path);
    refresh();
  };
  const body = [field("Name", input), field("Data", data), sequential.element];
  ask({ title: `New node in ${visible(parent)}`, body, verb: "Create", submit });
}

function crumbs(path) {
  const link = (one) => [
    h("a", { href: href("tree", one) }, visible(nameOf(one))),
    one !== "/" && muted("/"),
  ];
  return h("h1.path", {}, ancestorsOf(path).map(link), visible(nameOf(path)));
}

function summary({ stat, access }) {
  return [
    access.namespace && badge(`namespace ${visible(access.namespace.path)}`, "namespace"),
    stat.ephemeral_owner !== 0 && badge("ephemeral", "warn"),
    stat.ephemeral_owner !== 0 && h("span", {}, "session ", sessionLink(stat.ephemeral_owner)),
    h("span", {}, `version ${stat.version}`),
    h("span", {}, size(stat.data_length)),
    h("span", {}, count(stat.children_count, "child", "children")),
    stat.mtime_ms !== 0 && h("span", {}, `modified ${time(stat.mtime_ms)}`),
  ];
}

// `refresh` has the tree and this panel read again.
export function nodePanel(path, wanted, refresh) {
  const current = Object.hasOwn(TABS, wanted) ? wanted : "data";
  const tab = TABS[current][1](path, refresh);
  const links = Object.entries(TABS).map(([name, [label]], i) => {
    const to = href("tree", path, { tab: name !== "data" && name });
    const attributes = { href: to, "aria-current": name === current && "page", "data-key": i + 1 };
    return h("a", attributes, label);
  });
  let node;
  let state;
  const about = h("p.summary.muted");
  const said = h("div");
  const add = button("New child", () => askToCreate(path, "", refresh), { key: "n" });
  const remove = button("Delete", () => askToDelete(path, node, refresh), { key: "d" });
  const move = button("Move", () => askToMove(path, refresh), { key: "m" });
  const save = button("Export", () => askToExport(path));
  const bring = button("Import", () => askToImport(path, refresh));
  const tools = [add, move, save, bring, remove];
  for (const part of [...tools, tab.element]) part.hidden = true;
  const head = h("div", {}, h("div.heading", {}, crumbs(path), tools), about);
  const tabs = h("nav.tabs", { "aria-label": "Parts of the node" }, links);
  const children = current === "data" ? childrenTable(path) : null;
  const element = h("div.stack", {}, head, tabs, said, tab.element, children?.element);

  const missing = () => {
    const create = button("Create it", () => askToCreate(parentOf(path), nameOf(path), refresh));
    const restore = button("Restore it", () => askToRestoreDeleted(path, 0, refresh));
    const text = "There is no node at this path.";
    return h("div.notice.bar", {}, text, h("span.spacer"), !caller.read_only && [restore, create]);
  };
  const show = (error) => {
    const isMissing = error?.reason === "NO_NODE";
    // The user may go on editing while no server answers.
    const keepsDraft = error && isUnanswered(error) && current === "data" && hasDraft(path);
    if (error && !keepsDraft) node = null;
    fill(about, node && summary(node));
    fill(said, isMissing ? missing() : error && problem(error, isFinal(error) && refresh));
    add.hidden = !node?.access.may_create || node.stat.ephemeral_owner !== 0;
    remove.hidden = !node?.access.may_delete;
    move.hidden = remove.hidden || node.stat.ephemeral_owner !== 0;
    save.hidden = !node;
    bring.hidden = isMissing ? caller.read_only : add.hidden;
    const outlivesNode = current === "history" || (current === "data" && hasDraft(path));
    tab.element.hidden = !node && !(isMissing && outlivesNode);
    if (!tab.element.hidden) tab.show(node);
  };
  const load = async () => {
    let error;
    try {
      // A change elsewhere in the tree is no reason to fetch a megabyte again.
      const latest = node && (await get("nodes", path, { stat: "" }));
      const stat = latest?.stat;
      const isSame = stat && stat.modify_revision === node.stat.modify_revision;
      const [read, access] = await Promise.all([
        isSame ? { ...node, ...latest } : get("nodes", path, { json: "" }),
        isSame && stat.acl_version === node.stat.acl_version
          ? node.access
          : get("nodes", path, { access: "" }),
      ]);
      node = { ...read, access };
      if (access.confirms_password) markVerified();
    } catch (caught) {
      error = caught;
    }
    const now = error?.message ?? JSON.stringify(node.stat);
    if (now !== state) show(error);
    state = now;
    await children?.show(node);
    return !["PERMISSION_DENIED", "INVALID_PATH"].includes(error?.reason);
  };
  // `load` returns false if the node cannot be watched.
  return { element, load };
}
