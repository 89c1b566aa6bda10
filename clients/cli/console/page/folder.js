// One page of a node's children, with the controls that filter them and turn the page.
//
// A page token belongs to the revision of its list's first page, so it would show old children, or
// fail, when the page is read again. Each read therefore starts a new list, and skips the names
// before the page.
import { get } from "./api.js";
import { button, fill, h } from "./dom.js";
import { number } from "./format.js";

const PAGE_SIZE = 100;
const LIST_TRIES_MAX = 3;

// Returns the page after the first `offset` children. If there are none there, returns { total }.
async function readPage(path, prefix, offset) {
  const list = (query) => get("nodes", path, { children: "", prefix, ...query });
  let page_token = "";
  for (let skipped = 0; skipped < offset;) {
    const names = await list({ page_size: offset - skipped, page_token });
    skipped += names.entries.length;
    page_token = names.next_page_token;
    if (!page_token) return { total: skipped };
  }
  const page = await list({ with_stat: "", page_size: PAGE_SIZE, page_token });
  return offset > 0 && page.entries.length === 0 ? { total: offset } : page;
}

// Returns the page with this `index`, or the last one if there are fewer, with its own index.
async function currentPage(path, prefix, index) {
  for (let tries = 1; ; tries++) {
    try {
      const page = await readPage(path, prefix, index * PAGE_SIZE);
      if (page.entries) return { ...page, index };
      return await currentPage(path, prefix, Math.max(Math.ceil(page.total / PAGE_SIZE) - 1, 0));
    } catch (error) {
      if (error.reason !== "COMPACTED" || tries === LIST_TRIES_MAX) throw error;
    }
  }
}

export class Folder {
  entries = [];
  stat;
  error;
  #prefix = "";
  #index = 0; // of the page that is wanted
  #shownIndex = 0;
  #hasNext = false;
  #loads = 0;

  constructor(path, onLoad) {
    this.path = path;
    this.onLoad = onLoad;
    const oninput = ({ target }) => {
      [this.#prefix, this.#index] = [target.value, 0];
      this.load();
    };
    const label = `Filter the children of ${path}`;
    this.range = h("span.muted");
    this.back = button("‹", () => this.turn(-1), { kind: "quiet" });
    this.forth = button("›", () => this.turn(1), { kind: "quiet" });
    this.back.ariaLabel = "Previous page";
    this.forth.ariaLabel = "Next page";
    const filter = h("input", { placeholder: "Starts with…", "aria-label": label, oninput });
    this.pager = h("div.pager", { role: "none" }, filter, this.range, this.back, this.forth);
    this.note = h("div.note.muted", { role: "none" });
  }

  get isPaged() {
    return this.#hasNext || this.#shownIndex > 0 || this.#prefix !== "";
  }

  async turn(step) {
    this.#index = Math.max(this.#index + step, 0);
    await this.load();
  }

  async load() {
    const load = ++this.#loads;
    const page = await currentPage(this.path, this.#prefix, this.#index).catch((error) => ({
      error,
    }));
    if (load !== this.#loads) return;
    this.error = page.error;
    // While no server answers, the children that were known stay, with a note that they are old.
    if (!page.error || ["NO_NODE", "PERMISSION_DENIED"].includes(page.error.reason)) {
      [this.entries, this.stat] = [page.entries ?? [], page.stat];
      [this.#shownIndex, this.#hasNext] = [page.index ?? 0, Boolean(page.next_page_token)];
    }
    this.#index = this.#shownIndex;
    const first = this.#index * PAGE_SIZE;
    const last = first + this.entries.length;
    fill(this.range, last === first ? "none" : `${number(first + 1)}–${number(last)}`);
    this.back.disabled = this.#index === 0;
    this.forth.disabled = !this.#hasNext;
    const trouble = this.entries.length > 0 ? "out of date" : "not available";
    fill(this.note, this.error?.reason === "PERMISSION_DENIED" ? "not allowed" : trouble);
    this.onLoad();
  }
}
