// The view of namespaces, with their usage and limits.
import { caller, get } from "./api.js";
import { badge, empty, h, heading, muted } from "./dom.js";
import { count, href, identity, number, pathLink, size } from "./format.js";
import { polled } from "./tasks.js";

function usage(label, used, limit, format = number) {
  const share = limit ? Math.min(used / limit, 1) : 0;
  const level = h(`div.${share === 1 ? "bad" : share >= 0.8 ? "warn" : "good"}`);
  level.style.width = `${100 * share}%`;
  const of = muted(limit ? ` of ${format(limit)}` : ", no limit");
  const text = h("div", {}, h("strong", {}, format(used)), of);
  return h("div", {}, muted(label), text, h("div.meter", {}, level));
}

function card({ path, limits = {}, members, role, nodes, bytes, sessions, watches }) {
  const rates = [
    limits.writes_per_second > 0 && count(limits.writes_per_second, "write"),
    limits.write_bytes_per_second > 0 && size(limits.write_bytes_per_second),
  ].filter(Boolean);
  const head = [
    h("h2", {}, pathLink(path)),
    role !== "UNSPECIFIED" && badge(`your role: ${role.toLowerCase()}`, "good"),
    h("span.spacer"),
    rates.length > 0 && muted(`at most ${rates.join(" and ")} a second`),
  ];
  const meters = [
    usage("Nodes", nodes, limits.max_nodes),
    usage("Data", bytes, limits.max_bytes, size),
    usage("Sessions", sessions, limits.max_sessions),
    usage("Watches on the server that answered", watches, limits.max_watches),
  ];
  const member = (one) => badge(`${identity(one.identity)} · ${one.role.toLowerCase()}`);
  return h(
    "section.card.padded.stack",
    {},
    h("div.bar", {}, head),
    h("div.meters", {}, meters),
    members.length > 0 && h("div.bar", {}, muted("Members"), members.map(member)),
  );
}

function render({ namespaces, has_more }, after) {
  if (namespaces.length === 0 && after) {
    return empty("There are no more. ", h("a", { href: href("namespaces") }, "First page"));
  }
  if (namespaces.length === 0) {
    return empty(
      "There is none that you may see. ",
      h("code", {}, "pando namespace"),
      " adds one.",
    );
  }
  const next = href("namespaces", "/", { after: namespaces.at(-1).path });
  return [namespaces.map(card), has_more && h("a", { href: next }, "Next page ›")];
}

export function namespacesView({ query }, signal) {
  const after = query.get("after") ?? "";
  const load = () => get("namespaces", "", { after });
  const list = polled(signal, load, (page) => render(page, after));
  const part = caller.administrator ? "" : " You see only those of which you are a member.";
  const title = heading("Namespaces", `Subtrees with their own members and limits.${part}`);
  return { element: h("div.page.stack", {}, title, list) };
}
