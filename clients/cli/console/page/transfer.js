// Moving, exporting and importing a subtree. The files are those of `pando dump` and `pando load`.
import { send, url } from "./api.js";
import { ask, checkbox, download, field, h, muted } from "./dom.js";
import { fileNameOf, href, visible } from "./format.js";
import { askWithPlan, KEEP_ACLS, LEAVE_NAMESPACE, NO_UNDO, PARTIAL } from "./plan.js";

export function askToMove(path, refresh) {
  const input = h("input", { value: path, required: true, spellcheck: "false" });
  const leave = checkbox(LEAVE_NAMESPACE);
  const target = () => input.value.replace(/(.)\/+$/, "$1");
  askWithPlan({
    title: `Move ${visible(path)}`,
    verb: "Move",
    fields: [field("New path", input), leave.element],
    route: "move",
    path,
    request: () => ({ query: { to: target(), no_namespaces: leave.input.checked } }),
    onDone: () => {
      location.hash = href("tree", target());
      refresh();
    },
  });
}

export function askToExport(path) {
  const partial = checkbox("Leave out what you may not read (--partial)");
  const noAcls = checkbox("Leave out the ACLs (--no-acls)");
  const submit = async () => {
    const query = { partial: partial.input.checked, no_acls: noAcls.input.checked };
    const response = await send("GET", url("dumps", path, query));
    download(`${fileNameOf(path)}.jsonl`, await response.blob());
  };
  const about = muted(
    "Saves this node and all below it, for Import or ",
    h("code", {}, "pando load"),
    ".",
  );
  ask({
    title: `Export ${visible(path)}`,
    body: [about, partial.element, noAcls.element],
    verb: "Export",
    submit,
  });
}

export function askToImport(path, onDone) {
  const file = h("input", { type: "file", required: true });
  const remove = checkbox("Delete the nodes that the file does not have (--delete)");
  const leave = checkbox(LEAVE_NAMESPACE);
  const noUndo = checkbox(NO_UNDO);
  const keep = checkbox(KEEP_ACLS);
  const partial = checkbox(PARTIAL);
  const request = async () => ({
    query: {
      delete: remove.input.checked,
      no_namespaces: leave.input.checked,
      keep_acls: keep.input.checked,
      partial: partial.input.checked,
      no_undo: noUndo.input.checked,
    },
    body: await file.files[0].arrayBuffer(),
  });
  const about = muted(`The file's topmost node becomes ${visible(path)}.`);
  const boxes = [remove, keep, partial, leave, noUndo].map(({ element }) => element);
  const fields = [field("File", file), about, boxes];
  askWithPlan({
    title: `Import into ${visible(path)}`,
    verb: "Import",
    fields,
    route: "dumps",
    path,
    request,
    onDone,
  });
}
