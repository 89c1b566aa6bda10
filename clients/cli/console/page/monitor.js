// Asks for the status of the ensemble for as long as the page is open, and remembers the answers.
import { get } from "./api.js";
import { isFinal, sleep } from "./tasks.js";

const SPAN_MS = 120_000;
const EVENTS_MAX = 50;

// Other errors say nothing about the servers.
export const isOutage = (error) => error.reason !== "NO_CONSOLE" && !isFinal(error);

// Returns the leader's verdict if it is a bad one. Without a verdict, the connection decides.
export function ailmentOf({ health, reachable }) {
  if (health === "unreachable" || (health === "unknown" && !reachable)) return "cut off";
  return health === "healthy" || health === "unknown" ? null : health.replace("-", " ");
}

// Returns a level (good, warn or bad) and a few words.
export function healthOf({ status }) {
  if (!status) return ["bad", "No answer"];
  const leader = status.members.find(({ id }) => id === status.leader_id);
  if (!leader?.answers) return ["bad", "No leader"];
  const up = status.members.filter((member) => member.answers && !ailmentOf(member)).length;
  return [up === status.members.length ? "good" : "warn", `${up} of ${status.members.length} up`];
}

function healthEvents(member) {
  const ailment = ailmentOf(member);
  if (ailment === "cut off") return [["bad", `Server ${member.id} is cut off`]];
  if (ailment) return [["warn", `Server ${member.id} is not healthy: ${ailment}`]];
  return member.health === "healthy" ? [["good", `Server ${member.id} is healthy`]] : [];
}

function changes(before, after) {
  const found = [];
  for (const now of after.members) {
    const { id, answers } = now;
    const was = before.members.find((member) => member.id === id);
    if (!was) found.push(["good", `Server ${id} has joined`]);
    else if (was.answers && !answers) found.push(["bad", `Server ${id} does not answer`]);
    else if (!was.answers && answers) found.push(["good", `Server ${id} answers again`]);
    else if (answers && ailmentOf(was) !== ailmentOf(now)) found.push(...healthEvents(now));
  }
  for (const { id } of before.members) {
    const stays = after.members.some((member) => member.id === id);
    if (!stays) found.push(["warn", `Server ${id} is no longer a member`]);
  }
  if (after.leader_id !== before.leader_id) {
    const leader = after.members.find(({ id }) => id === after.leader_id);
    const text = leader && `Server ${leader.id} leads, in term ${leader.term}`;
    found.push(leader ? ["good", text] : ["bad", "There is no leader"]);
  }
  return found;
}

export class Monitor extends EventTarget {
  samples = []; // { at, status } or { at, error }, the oldest first
  events = []; // { at, level, text }, the newest first
  isWatched = false; // it then asks more often
  isAlarmed = false; // a read got no answer, so it also does
  last; // the newest status, however old

  async run() {
    for (;;) {
      const sample = await get("status").then(
        (status) => ({ status, at: Date.now() }),
        (error) => ({ error, at: Date.now() }),
      );
      this.#add(sample);
      if (sample.error && isFinal(sample.error)) return;
      do await sleep(250);
      while (
        document.hidden ||
        Date.now() - sample.at < (this.isWatched || this.isAlarmed ? 750 : 5000)
      );
    }
  }

  #tell(at, level, text) {
    this.events = [{ at, level, text }, ...this.events].slice(0, EVENTS_MAX);
  }

  #add(sample) {
    const { at, status, error } = sample;
    if (error && this.samples.at(-1)?.status) {
      this.#tell(at, "bad", isOutage(error) ? "No server answers" : "The status is not known");
    }
    this.samples = [...this.samples.filter((old) => old.at > at - SPAN_MS), sample];
    for (const [level, text] of status && this.last ? changes(this.last, status) : []) {
      this.#tell(at, level, text);
    }
    this.last = status ?? this.last;
    this.dispatchEvent(new Event("sample"));
  }
}
