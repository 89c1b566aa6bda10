// Putting a node or a subtree back as it was, and bringing back what was deleted.
import { checkbox, field, h } from "./dom.js";
import { visible } from "./format.js";
import { askWithPlan, KEEP_ACLS, LEAVE_NAMESPACE, NO_UNDO, PARTIAL } from "./plan.js";

// `query()` says what is to be restored, from the `fields`. `isComplete`: they need no input.
function askToUndo(path, { fields, query, isRecursive, isComplete }, onDone) {
  const recursive = checkbox("With all nodes below", isRecursive);
  const partial = checkbox(PARTIAL);
  const leave = checkbox(LEAVE_NAMESPACE);
  const request = () => ({
    query: {
      ...query(),
      only_node: !recursive.input.checked,
      partial: partial.input.checked,
      no_namespaces: leave.input.checked,
    },
  });
  askWithPlan({
    title: `Restore ${visible(path)}`,
    verb: "Restore",
    fields: [fields, recursive.element, partial.element, leave.element],
    route: "undo",
    path,
    request,
    isComplete,
    onDone,
  });
}

// `revision`: the one to offer first. Without it, the user has to name one.
function askToGoBack(path, { revision = "", isRecursive, keepsAcl = true }, onDone) {
  const to = h("input", { value: `${revision}`, spellcheck: "false", required: true });
  const keep = checkbox(KEEP_ACLS, keepsAcl);
  const noUndo = checkbox(NO_UNDO);
  const fields = [
    field("Back to a revision or a time (14:30, yesterday 14:30, 10 minutes ago)", to),
    keep.element,
    noUndo.element,
  ];
  // The page shows times in the browser's zone, which the console does not know.
  const query = () => ({
    to: to.value.trim(),
    zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
    keep_acls: keep.input.checked,
    no_undo: noUndo.input.checked,
  });
  askToUndo(path, { fields, query, isRecursive, isComplete: revision !== "" }, onDone);
}

export const askToRestoreSubtree = (path, onDone) =>
  askToGoBack(path, { isRecursive: true }, onDone);

export const askToRestoreVersion = (path, { revision, keepsAcl }, onDone) =>
  askToGoBack(path, { revision, keepsAcl, isRecursive: false }, onDone);

// `revision`: of the deletion; 0 for the last one.
export const askToRestoreDeleted = (path, revision, onDone) =>
  askToUndo(
    path,
    { fields: [], query: () => ({ deletion: revision }), isRecursive: true, isComplete: true },
    onDone,
  );
