// The dialog that deletes a node. It deletes no node that was created after its question was asked.
import { apiError, call, get, url, writeIf } from "./api.js";
import { ask, checkbox, fill, h, muted } from "./dom.js";
import { count, href, parentOf, visible } from "./format.js";
import { NO_UNDO, withTakeBack } from "./plan.js";

// Returns the fields of the question about `node`, and a function that does what they say.
function question(path, { stat, revision, etag }) {
  const children = count(stat.children_count, "child", "children");
  const recursive = checkbox(`Also delete its ${children} and all below them`);
  const noUndo = checkbox(NO_UNDO);
  const perform = () => {
    if (!recursive.input.checked) {
      const remove = { path, expected_version: stat.version };
      return writeIf(path, "CREATE_REVISION", stat.create_revision, { delete: remove });
    }
    const target = url("nodes", path, {
      recursive: "",
      batches: "",
      no_undo: noUndo.input.checked,
      none_created_since: revision,
    });
    return withTakeBack(call("DELETE", target, { headers: { "If-Match": etag } }));
  };
  const fields = stat.children_count > 0 && [
    recursive.element,
    noUndo.element,
    muted("More than 10,000 nodes or 4 MiB are deleted in batches, which is not atomic."),
  ];
  return { fields, perform };
}

// `node` is what the page shows of the node.
export function askToDelete(path, node, refresh) {
  let asked = question(path, node);
  const shown = h("div.stack.tight", {}, asked.fields);
  const submit = async () => {
    try {
      await asked.perform();
    } catch (error) {
      const hasGrown = "created_revision" in (error.metadata ?? {});
      if (!hasGrown && error.reason !== "NOT_EMPTY") throw error;
      const now = await get("nodes", path, { stat: "" });
      // The question stays about the node that the user has seen, and not about one in its place.
      asked = question(path, now.stat.modify_revision === node.stat.modify_revision ? now : node);
      fill(shown, asked.fields);
      if (!hasGrown) throw error;
      throw apiError(error.reason, `${error.message}; confirm again to delete the new nodes too`);
    }
    location.hash = href("tree", parentOf(path));
    refresh();
  };
  const about = h(
    "p",
    {},
    "The parent's history, or ",
    h("code", {}, "pando undo"),
    " with this path, brings back all but ephemeral nodes.",
  );
  const title = `Delete ${visible(path)}?`;
  ask({ title, body: [about, shown], verb: "Delete", kind: "danger", submit });
}
