// The tab with a node's ACL.
import { caller, get, writeIf } from "./api.js";
import { ask, button, checkbox, field, fill, h, muted, problem, table } from "./dom.js";
import { visible } from "./format.js";

const PERMISSIONS = { r: "Read", w: "Write", c: "Create", d: "Delete", a: "Admin" };

function edit(path, { acl, stat }, refresh) {
  const area = h("textarea.short", { spellcheck: "false" }, acl.join("\n"));
  const recursive = checkbox("Also for all nodes below");
  const submit = async () => {
    const lines = area.value.split("\n").map((line) => line.trim());
    const set_acl = {
      path,
      acl: lines.filter(Boolean),
      expected_acl_version: stat.acl_version,
      recursive: recursive.input.checked,
    };
    await writeIf(path, "CREATE_REVISION", stat.create_revision, { set_acl });
    refresh();
  };
  const body = [
    field("One SCHEME:ID:PERMISSIONS a line", area),
    muted("For example world:anyone:r, or auth::cdrwa for yourself."),
    recursive.element,
  ];
  ask({ title: `ACL of ${visible(path)}`, body, verb: "Save", submit });
}

function row(entry) {
  const colon = entry.lastIndexOf(":");
  const marks = Object.keys(PERMISSIONS).map((letter) =>
    entry.slice(colon).includes(letter) ? h("span.good", {}, "✓") : muted("–"),
  );
  return [h("span.path", {}, visible(entry.slice(0, colon))), ...marks];
}

export function aclTab(path, refresh) {
  const element = h("div.stack");
  const show = async () => {
    try {
      const read = await get("nodes", path, { acl: "" });
      const about = muted("Children do not inherit these permissions.");
      const change = button("Edit", () => edit(path, read, refresh), { key: "e" });
      fill(
        element,
        h("div.bar", {}, about, h("span.spacer"), !caller.read_only && change),
        table(["Identity", ...Object.values(PERMISSIONS)], read.acl.map(row)),
      );
    } catch (error) {
      fill(element, problem(error));
    }
  };
  return { element, show };
}
