// The view of the tree, with the selected node beside it.
import { allNamespaces } from "./api.js";
import { fill, h } from "./dom.js";
import { href } from "./format.js";
import { Live } from "./live.js";
import { nodePanel } from "./node.js";
import { coalesced, repeat, sleep } from "./tasks.js";
import { Tree } from "./tree.js";

const POLL_MS = 2000;
const STATES = {
  live: ["good", "Live"],
  broken: ["warn", "Reconnecting"],
  refused: ["bad", "Not live: the watch is refused"],
};

export function browseView(first, signal) {
  let route = first;
  let panel;
  let watchable; // the selected path, or null if it cannot be watched; undefined until that is known
  const pane = h("section.pane");
  const state = h("span.health", {}, "Connecting");

  const retarget = coalesced(async () => {
    await sleep(100); // for the rest of what a scroll or a click changes
    if (watchable === undefined) return;
    const own = watchable
      ? [
          ["node", watchable],
          ["children", watchable],
        ]
      : [];
    live.watch([...own, ...tree.watched.map((path) => ["children", path])]);
  }, 200);
  const loadPanel = async () => {
    const [loading, { path }] = [panel, route];
    const canWatch = await loading.load();
    if (loading === panel) watchable = canWatch ? path : null;
    retarget();
  };
  const refreshPanel = coalesced(loadPanel, 0);
  const refresh = coalesced(() => Promise.all([tree.refresh(), refreshPanel()]), 250);
  const live = new Live(signal, refresh, (name) => {
    const [level, text] = STATES[name];
    Object.assign(state, { className: `health ${level}`, textContent: text });
  });
  // Not a step in the browser's history for each key.
  const tree = new Tree(retarget, (path) => {
    history.replaceState(null, "", href("tree", path, { tab: route.query.get("tab") }));
    dispatchEvent(new Event("hashchange"));
  });
  const update = (now) => {
    route = now;
    panel = nodePanel(route.path, route.query.get("tab"), refresh);
    fill(pane, panel.element);
    loadPanel();
    tree.select(route.path);
  };
  update(first);
  // The watches do not report a change of a child. A watch of the subtree would cost more with each
  // write in it, while a poll reads one page of children.
  repeat(signal, async () => watchable && refreshPanel(), POLL_MS);
  // No watch reports a new namespace.
  repeat(signal, async () => tree.markNamespaces(await allNamespaces()), 5000);
  const side = h("aside", {}, tree.element, h("footer", {}, state));
  return { element: h("div.browse", {}, side, pane), update, focus: tree.element };
}
