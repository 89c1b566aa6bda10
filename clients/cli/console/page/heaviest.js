// The tables of the clients and paths that load the ensemble most.
import { get } from "./api.js";
import { h, heading, table } from "./dom.js";
import { count, number, pathLink, size, visible } from "./format.js";
import { polled } from "./tasks.js";

// Each update asks every member.
const EVERY_MS = 10_000;

function ranking(title, loads, show) {
  const row = ({ name, requests, bytes }) => [show(name), number(requests), size(bytes)];
  return loads.length > 0 && table([title, "#Requests", "#Bytes"], loads.map(row));
}

function rankings(all) {
  const servers = count(all.servers.length, "server");
  const about = `The last ten minutes, from ${servers}. Each number is exact or a lower bound.`;
  return [
    heading("Load", about),
    ranking("Clients with most requests", all.clients_by_requests, visible),
    ranking("Clients with most bytes", all.clients_by_bytes, visible),
    ranking("Paths with most requests", all.paths_by_requests, pathLink),
    ranking("Paths with most bytes", all.paths_by_bytes, pathLink),
  ];
}

export function heaviestView(_place, signal) {
  const all = polled(signal, () => get("heaviest"), rankings, EVERY_MS);
  return { element: h("div.page", {}, all) };
}
