// Builds elements. Strings always become text: nothing in this page parses HTML.

function configure(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value !== undefined) element.setAttribute(name, value);
  }
  return fill(element, children);
}

// Replaces the children. Leaves out those that are false, null or undefined.
export function fill(element, ...children) {
  const shown = children.flat(Infinity).filter((child) => (child ?? false) !== false);
  element.replaceChildren(...shown);
  return element;
}

// Makes `children` those of `parent`, without moving any that are in place: that would take the
// focus from them.
export function arrange(parent, children) {
  const wanted = new Set(children);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  children.forEach((child, i) => {
    if (parent.children[i] !== child) parent.insertBefore(child, parent.children[i] ?? null);
  });
}

// h("a.big.red", { href }, "text")
export function h(selector, attributes = {}, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = configure(document.createElement(tag), attributes, children);
  element.classList.add(...classes.filter(Boolean));
  return element;
}

export function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  return configure(element, attributes, children);
}

// `key` clicks it while the keyboard is not in a field.
export function button(label, onclick, { kind = "", key, disabled = false } = {}) {
  const title = key && `Key: ${key}`;
  return h(`button.${kind}`, { type: "button", onclick, disabled, title, "data-key": key }, label);
}

export const badge = (text, kind = "") => h(`span.badge.${kind}`, {}, text);
export const muted = (...text) => h("span.muted", {}, text);
export const empty = (...text) => h("p.empty", {}, text);
export const field = (label, input) => h("label.field", {}, h("span", {}, label), input);

export function checkbox(label, checked = false) {
  const input = h("input", { type: "checkbox", checked });
  return { input, element: h("label.check", {}, input, label) };
}

// A heading that starts with "#" is that of a column of numbers.
export function table(headings, rows) {
  const kind = (i) => (headings[i].startsWith("#") ? "number" : "");
  const head = headings.map((text, i) => h(`th.${kind(i)}`, {}, text.replace("#", "")));
  const row = (cells) =>
    h(
      "tr",
      {},
      cells.map((cell, i) => h(`td.${kind(i)}`, {}, cell)),
    );
  const parts = [h("thead", {}, h("tr", {}, head)), h("tbody", {}, rows.map(row))];
  return h("div.card.scroll", {}, h("table", {}, parts));
}

export function facts(pairs) {
  return h(
    "dl.facts",
    {},
    pairs.map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))),
  );
}

export function heading(title, about, ...tools) {
  return h("div.heading", {}, h("div", {}, h("h1", {}, title), h("p.muted", {}, about)), tools);
}

export function download(name, bytes) {
  const href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  URL.revokeObjectURL(href);
}

const ADVICE = {
  PERMISSION_DENIED: [
    "Not allowed",
    "Sign in as a user who has this permission. A wrong password gets this error, too.",
  ],
  UNAUTHENTICATED: ["Not signed in", "Sign in with valid credentials."],
  UNIMPLEMENTED: ["Not available"],
  NO_SERVER: ["No server answers"],
  NO_LEADER: ["The ensemble has no leader"],
  NO_CONSOLE: ["The console does not answer"],
  COMPACTED: ["No longer in the change log"],
};

// With `retry`, the notice has a button that calls it.
export function problem(error, retry) {
  const [title, advice] = ADVICE[error.reason] ?? ["That did not work"];
  const reason = error.reason && h("code", {}, error.reason);
  const message = error.message.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, ".");
  const text = h("p", {}, message, " ", advice);
  const again = retry && button("Try again", retry);
  return h("div.notice.bad", { role: "alert" }, h("strong", {}, title), " ", reason, text, again);
}

// Shows a form. It closes once `submit` has succeeded, unless that returns false, and shows the
// error otherwise. Returns the button that submits it.
export function ask({ title, body, verb, kind = "primary", submit }) {
  const said = h("div");
  const confirm = verb && h(`button.${kind}`, { type: "submit" }, verb);
  // What is typed after the form was sent would be lost when it closes.
  const setBusy = (isBusy) => {
    confirm.disabled = isBusy;
    for (const input of form.querySelectorAll("input, textarea")) input.readOnly = isBusy;
  };
  const onsubmit = async (event) => {
    event.preventDefault();
    setBusy(true);
    try {
      fill(said);
      if ((await submit()) !== false) dialog.close();
    } catch (error) {
      fill(said, problem(error));
    }
    setBusy(false);
  };
  const cancel = button(verb ? "Cancel" : "Close", () => dialog.close());
  const actions = h("div.actions", {}, cancel, confirm);
  const form = h("form", { onsubmit }, h("h2", {}, title), body, said, actions);
  const dialog = h("dialog", { onclose: () => dialog.remove(), "aria-label": title }, form);
  document.body.append(dialog);
  dialog.showModal();
  return confirm;
}
