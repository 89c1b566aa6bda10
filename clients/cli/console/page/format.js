// Numbers, times, paths and links as the page shows them.
import { h } from "./dom.js";

export const number = (value) => Number(value).toLocaleString("en-US");
export const count = (value, one, many = `${one}s`) =>
  `${number(value)} ${value === 1 ? one : many}`;

export const leftOut = (unreadable) =>
  unreadable > 0
    ? ` This leaves out at least ${count(unreadable, "node")} that you may not read.`
    : "";

export function size(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const unit = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${unit === 0 ? bytes : (bytes / 1024 ** unit).toFixed(1)} ${units[unit]}`;
}

// Swedish is the language that writes times as ISO 8601 does.
export const clock = (ms) => new Date(ms).toLocaleTimeString("sv-SE");
export const time = (ms) => (ms === 0 ? "unknown" : new Date(ms).toLocaleString("sv-SE"));
export const preciseTime = (ms) =>
  ms === 0 ? "unknown" : `${time(ms)}.${String(ms % 1000).padStart(3, "0")}`;

// Spells out the characters that are invisible, or would turn the text around them.
export const visible = (text) =>
  text.replace(
    /[\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (mark) => `\\u${mark.charCodeAt(0).toString(16)}`,
  );

export const identity = ({ scheme, id }) => visible(`${scheme}:${id}`);
// "super:" names no client. It only marks that one of the other identities is the superuser's.
export const withoutSuper = (texts) => texts.filter((text) => text !== "super:");

export const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";
export const nameOf = (path) => path.slice(path.lastIndexOf("/") + 1) || "/";
export const fileNameOf = (path) => (path === "/" ? "root" : nameOf(path));
export const childOf = (path, name) => `${path === "/" ? "" : path}/${name}`;
// "/a/b" has "/" and "/a".
export const ancestorsOf = (path) =>
  path === "/" ? [] : [...ancestorsOf(parentOf(path)), parentOf(path)];

export const encodePath = (path) => path.split("/").map(encodeURIComponent).join("/");

export function href(view, path = "/", query = {}) {
  const given = Object.entries(query).filter(([, value]) => value);
  const search = given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
  return `#/${view}${path === "/" ? "" : encodePath(path)}${search}`;
}

// Shows the view at `address`. The browser would do nothing if that is the present address.
export function navigate(address) {
  const before = location.href;
  location.hash = address;
  if (location.href === before) dispatchEvent(new Event("hashchange"));
}

export const pathLink = (path, view = "tree") =>
  h("a.path", { href: href(view, path) }, visible(path));
// ZooKeeper's clients log the id of their session in this form.
const hexSessionId = (id) => `0x${BigInt.asUintN(64, BigInt(id)).toString(16)}`;
export const sessionText = (id) => `${id} (${hexSessionId(id)})`;
export const sessionLink = (id) => [
  h("a.path", { href: href("sessions", `/${id}`) }, `${id}`),
  h("span.muted", {}, ` ${hexSessionId(id)}`),
];
