// The view that finds nodes by their name or data.
import { get } from "./api.js";
import { empty, field, h, heading, muted, table } from "./dom.js";
import { count, href, leftOut, navigate, number, pathLink, size, time } from "./format.js";
import { polled } from "./tasks.js";

const MATCHES_MAX = 500;

function results({ matches, scanned, complete, unreadable, partly_searched }) {
  const row = ({ path, stat }) => [
    pathLink(path),
    size(stat.data_length),
    number(stat.children_count),
    time(stat.mtime_ms),
  ];
  const found = `${count(matches.length, "match", "matches")} in ${count(scanned, "node")}.`;
  const rest = [
    complete ? leftOut(unreadable) : " The search stopped there: narrow it to see the rest.",
    partly_searched > 0 &&
      ` Only the start of the text was searched in ${count(partly_searched, "gzipped node")}.`,
  ];
  if (matches.length === 0) return empty(found, rest);
  return [muted(found, rest), table(["Path", "#Data", "#Children", "Modified"], matches.map(row))];
}

export function searchView({ path, query }, signal) {
  const [name, data] = ["name", "data"].map((key) => query.get(key) ?? "");
  const inputs = [name, data, path].map((value) => h("input", { value, spellcheck: "false" }));
  const onsubmit = (event) => {
    event.preventDefault();
    const [name, data, below] = inputs.map((input) => input.value);
    navigate(href("search", `/${below.replace(/^\/|\/$/g, "")}`, { name, data }));
  };
  const form = h(
    "form.bar.fields",
    { onsubmit },
    ["Name contains", "Data contains", "Below"].map((label, i) => field(label, inputs[i])),
    h("button.primary", { type: "submit" }, "Search"),
  );
  const load = () => get("search", path, { name, data, limit: MATCHES_MAX });
  const title = heading("Search", "Nodes that you may read, by their name or their data.");
  const found = (name || data) !== "" && polled(signal, load, results, Infinity);
  return { element: h("div.page.stack", {}, title, form, found), focus: inputs[0] };
}
