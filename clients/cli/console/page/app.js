// Starts the page, and shows the view that the address names: #/VIEW/PATH?QUERY.
import { checkAccount, setUpAccount } from "./account.js";
import { caller, get, reads } from "./api.js";
import { browseView } from "./browse.js";
import { ask, fill, h } from "./dom.js";
import { ensembleView } from "./ensemble.js";
import { href, navigate } from "./format.js";
import { heaviestView } from "./heaviest.js";
import { locksView } from "./locks.js";
import { healthOf, Monitor } from "./monitor.js";
import { namespacesView } from "./namespaces.js";
import { searchView } from "./search.js";
import { sessionsView } from "./sessions.js";
import { isFinal, sleep } from "./tasks.js";

const KEYS = [
  ["/", "Search, or go to a path"],
  ["↑ ↓ ← →", "Move in the tree, close and open"],
  ["PgUp PgDn", "Other pages of children"],
  ["1 2 3 4", "Data, Stat, ACL, History"],
  ["e", "Edit"],
  ["Ctrl+Enter", "Save"],
  ["n", "New child"],
  ["m", "Move"],
  ["d", "Delete"],
  ["t", "Light or dark"],
];

const byId = (id) => document.getElementById(id);
const monitor = new Monitor();
// A view is made from its route and a signal that ends it. It returns { element }, and may add
// `update(route)` if it can follow the address, and an element to `focus`.
const VIEWS = {
  tree: browseView,
  search: searchView,
  sessions: sessionsView,
  load: heaviestView,
  locks: locksView,
  namespaces: namespacesView,
  ensemble: (_, signal) => ensembleView(monitor, signal),
};
// These views make none of the reads that tell whether the page is up to date.
const VIEWS_WITHOUT_READS = ["search", "load", "ensemble"];
let shown;

function currentRoute() {
  const [, name, encoded, query] = location.hash.match(/^#?\/?([^/?]*)([^?]*)\??(.*)$/s);
  let path = encoded;
  try {
    path = decodeURIComponent(encoded);
  } catch {
    // Somebody has typed a name with a percent sign.
  }
  return {
    name: Object.hasOwn(VIEWS, name) ? name : "tree",
    path: path.replace(/\/+/g, "/").replace(/\/$/, "") || "/",
    query: new URLSearchParams(query),
  };
}

function showRoute() {
  const route = currentRoute();
  document.title = `${route.path === "/" ? route.name : route.path} · Pando`;
  for (const link of document.querySelectorAll("header nav a")) {
    link.ariaCurrent = link.hash === href(route.name) ? "page" : null;
  }
  if (shown?.name === route.name && shown.update) return shown.update(route);
  shown?.ending.abort();
  const ending = new AbortController();
  shown = { name: route.name, ending, ...VIEWS[route.name](route, ending.signal) };
  fill(document.querySelector("main"), shown.element);
  shown.focus?.focus();
  showStaleness();
}

function showStaleness() {
  byId("stale").hidden = !monitor.isAlarmed || VIEWS_WITHOUT_READS.includes(shown?.name);
}

// Finds out who the user is. Returns false if that has to be asked again.
async function identify() {
  try {
    Object.assign(caller, await get("whoami"));
  } catch (error) {
    // The view says why.
    return isFinal(error);
  }
  checkAccount();
  byId("read-only").hidden = !caller.read_only;
  return true;
}

// Asks until a server answers. Then makes the view anew, because it was made for a stranger.
async function identifyLater() {
  do await sleep(1000);
  while (!(await identify()));
  shown.ending.abort();
  shown = undefined;
  showRoute();
}

function toggleTheme() {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme
    ? dataset.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem("theme", dataset.theme);
}

function showKeys() {
  const kbd = (key) => h("kbd", {}, key);
  const row = ([keys, what]) => [h("span", {}, keys.split(" ").map(kbd)), what];
  ask({ title: "Keys", body: h("div.keys", {}, KEYS.map(row)) });
}

function onKey(event) {
  const isTyping = event.target.closest("input, textarea, select, dialog");
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const own = { "/": () => byId("find")[0].focus(), t: toggleTheme, "?": showKeys }[event.key];
  const control = [...document.querySelectorAll("[data-key]")].find(
    (one) => one.dataset.key === event.key && one.offsetParent !== null,
  );
  if (!own && !control) return;
  event.preventDefault();
  if (own) own();
  else control.click();
}

function onFind(event) {
  event.preventDefault();
  const text = event.target[0].value.trim();
  navigate(text.startsWith("/") ? href("tree", text) : href("search", "/", { name: text }));
  event.target.reset();
  shown.focus?.focus();
}

function showHealth() {
  const sample = monitor.samples.at(-1);
  const [level, text] = healthOf(sample);
  const hidden = Boolean(sample.error && isFinal(sample.error));
  Object.assign(byId("health"), { className: `health ${level}`, textContent: text, hidden });
}

document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
setUpAccount();
for (const name of ["stale", "fresh"]) {
  reads.addEventListener(name, () => {
    monitor.isAlarmed = name === "stale";
    showStaleness();
  });
}
byId("theme").addEventListener("click", toggleTheme);
byId("help").addEventListener("click", showKeys);
fill(document.querySelector("main"), h("p.empty", {}, "Connecting…"));
if (!(await identify())) identifyLater();
byId("find").addEventListener("submit", onFind);
addEventListener("keydown", onKey);
addEventListener("hashchange", showRoute);
monitor.addEventListener("sample", showHealth);
showRoute();
monitor.run();
