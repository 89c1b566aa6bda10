// The tab with a node's ACL.
import { call, get, url, writeIf } from "./api.js";
import { ask, button, checkbox, field, fill, h, muted, problem, table } from "./dom.js";
import { identity, visible } from "./format.js";
import { NO_UNDO, withTakeBack } from "./plan.js";

const PERMISSIONS = { r: "Read", w: "Write", c: "Create", d: "Delete", a: "Admin" };

function edit(path, { acl, stat, etag }, refresh) {
  const area = h("textarea.short", { spellcheck: "false" }, acl.join("\n"));
  const recursive = checkbox("Also for all nodes below");
  const noUndo = checkbox(NO_UNDO);
  const submit = async () => {
    const lines = area.value.split("\n").map((line) => line.trim());
    const acl = lines.filter(Boolean);
    if (recursive.input.checked) {
      const query = { acl: "", recursive: "", batches: "", no_undo: noUndo.input.checked };
      const target = url("nodes", path, query);
      const headers = { "If-Match": etag };
      await withTakeBack(call("PUT", target, { body: JSON.stringify({ acl }), headers }));
    } else {
      const set_acl = { path, acl, expected_acl_version: stat.acl_version };
      await writeIf(path, "CREATE_REVISION", stat.create_revision, { set_acl });
    }
    refresh();
  };
  const body = [
    field("One SCHEME:ID:PERMISSIONS a line", area),
    muted("For example world:anyone:r, or auth::cdrwa for yourself."),
    recursive.element,
    noUndo.element,
    muted("More than 10,000 nodes are changed in batches, which is not atomic."),
  ];
  ask({ title: `ACL of ${visible(path)}`, body, verb: "Save", submit });
}

function gate({ path, members }) {
  const names = members.map((one) => `${identity(one.identity)} (${one.role.toLowerCase()})`);
  const text = `Only members of the namespace ${visible(path)} get here, as far as their roles allow.`;
  return h("p.notice", {}, text, names.length > 0 && ` They are ${names.join(", ")}.`);
}

function row(entry, namespace) {
  const colon = entry.lastIndexOf(":");
  const marks = Object.keys(PERMISSIONS).map((letter) =>
    entry.slice(colon).includes(letter) ? h("span.good", {}, "✓") : muted("–"),
  );
  const who = visible(entry.slice(0, colon));
  const isMembers = namespace && who === "world:anyone";
  return [isMembers ? "Any member of the namespace" : h("span.path", {}, who), ...marks];
}

function aclTable(acl, namespace) {
  const rows = acl.map((entry) => row(entry, namespace));
  return table(["Identity", ...Object.values(PERMISSIONS)], rows);
}

// Returns the ACL before and after the change at `revision`.
export async function aclChange(path, revision) {
  const side = async (title, at) => {
    const content = await get("nodes", path, { acl: "", revision: at }).then(
      ({ acl }) => aclTable(acl),
      (error) => (error.reason === "NO_NODE" ? muted("The node did not exist.") : problem(error)),
    );
    return h("section.stack.tight", { "aria-label": title }, h("strong", {}, title), content);
  };
  const sides = [side("ACL before", revision - 1), side("ACL after", revision)];
  return h("div.stack", {}, await Promise.all(sides));
}

export function aclTab(path, refresh) {
  const element = h("div.stack");
  const show = async ({ access }) => {
    try {
      const read = await get("nodes", path, { acl: "" });
      const about = muted("A new child gets a copy of these permissions.");
      const change = button("Edit", () => edit(path, read, refresh), { key: "e" });
      fill(
        element,
        h("div.bar", {}, about, h("span.spacer"), access.may_set_acl && change),
        access.namespace && gate(access.namespace),
        aclTable(read.acl, access.namespace),
      );
    } catch (error) {
      fill(element, problem(error));
    }
  };
  return { element, show };
}
