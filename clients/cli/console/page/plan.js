// The dialog of a change to a subtree: it shows the plan first, and writes when that is confirmed.
import { call, url, writes } from "./api.js";
import { ask, badge, button, checkbox, fill, h, muted } from "./dom.js";
import { count, number, visible } from "./format.js";

const ACTIONS = { create: "good", delete: "bad", fail: "bad", replace: "warn" };

export const LEAVE_NAMESPACE =
  "Let nodes leave the protection of their namespace (--no-namespaces)";
export const NO_UNDO = "Go on even if the history cannot take this back (--no-undo)";
export const KEEP_ACLS = "Keep the present ACLs of the nodes that exist (--no-acls)";
export const PARTIAL = "Skip the nodes that cannot be written (--partial)";
const WIDEN = "Give the access that the warning describes";

const warning = (text) => h("p.notice.warn", {}, visible(text));
const writesOf = (plan) =>
  plan.created + plan.updated + plan.deleted + (plan.namespaces?.length ?? 0);

// The command above the page must never be mistaken for that of a later write.
writes.addEventListener("write", () => {
  document.getElementById("take-back").hidden = true;
});

// Returns the result of the `write`. Shows above the page how to take it back, also if it fails.
export async function withTakeBack(write) {
  const show = (command) => {
    if (!command) return;
    const bar = document.getElementById("take-back");
    const dismiss = button("Dismiss", () => {
      bar.hidden = true;
    });
    fill(bar, "To take this back:", h("code", {}, visible(command)), h("span.spacer"), dismiss);
    bar.hidden = false;
  };
  try {
    const result = await write;
    show(result.take_back);
    return result;
  } catch (error) {
    show(error.metadata?.take_back);
    throw error;
  }
}

function step({ action, path, changes = [], reason, detail }) {
  const about = muted(visible(reason ?? detail ?? changes.join(", ")));
  return h(
    "li",
    {},
    badge(action, ACTIONS[action]),
    " ",
    h("span.path", {}, visible(path)),
    " ",
    about,
  );
}

function preview(plan) {
  const { steps, steps_count, failed, ephemeral, namespaces = [] } = plan;
  const counts = ["create", "update", "delete"].map(
    (verb) => `${number(plan[`${verb}d`])} to ${verb}`,
  );
  const rest = steps_count - steps.length;
  return [
    h("strong", {}, writesOf(plan) === 0 ? "Nothing would change." : `${counts.join(", ")}.`),
    plan.notes.map((note) => muted(visible(note))),
    steps.length > 0 &&
      h(
        "ul.card.steps",
        {},
        steps.map(step),
        rest > 0 && h("li.muted", {}, `and ${number(rest)} more`),
      ),
    ephemeral > 0 && muted(`This leaves ${count(ephemeral, "ephemeral node")} alone.`),
    namespaces.map((path) =>
      warning(`${path} becomes a namespace, with the members and limits of its source.`),
    ),
    plan.warnings.map(warning),
    failed > 0 && warning(`${count(failed, "node")} would fail, such as ${plan.failures[0]}.`),
    !plan.atomic &&
      writesOf(plan) > 0 &&
      warning("This is not atomic: other clients can see a part of it."),
  ];
}

// The texts of a plan are those of the command line. Returns a note about the options that they
// name and that the dialog's `labels` do not.
function aboutOtherOptions({ warnings, failures }, labels) {
  const named = new Set([...warnings, ...failures].join(" ").match(/(?<= )--[a-z-]+/g));
  const others = [...named].filter((option) => !labels.includes(`(${option})`));
  return others.length > 0 && muted(`Only the command line has ${others.join(", ")}.`);
}

// Returns the parameters with which a confirmation means the plan that was shown.
function pinned(query, plan) {
  // Bringing back a deletion overwrites nothing, so other clients may go on writing.
  if ("deletion" in query) return { deletion: query.deletion || plan.revision };
  // A time such as "10m" would mean a later revision by then.
  return { ...(plan.to_revision && { to: plan.to_revision }), unchanged_since: plan.revision };
}

// `request()` returns the { query, body } for `route` that the `fields` now ask for. `isComplete`:
// they need no input, so the plan is shown at once.
export function askWithPlan({ title, verb, fields, route, path, request, isComplete, onDone }) {
  const shown = h("div.stack.tight.plan");
  let confirmable; // the request whose plan is shown
  let edits = 0;
  const forget = () => {
    edits += 1;
    confirmable = undefined;
    confirm.textContent = "Preview";
    fill(shown);
  };
  const post = ({ query, body }, more) =>
    call("POST", url(route, path, { ...query, ...more }), { body });
  const showPlan = async () => {
    const before = edits;
    const { query, body } = await request();
    const plan = await post({ query, body }, { dry_run: "" });
    if (edits !== before) return;
    fill(shown, preview(plan), aboutOtherOptions(plan, options.textContent));
    if (writesOf(plan) === 0 || (plan.failed > 0 && !query.partial)) return;
    // A warning is easily overlooked, so the form cannot be sent until this box is ticked.
    if (plan.widens_access) {
      const widen = checkbox(WIDEN);
      widen.input.required = true;
      shown.append(widen.element);
    }
    confirmable = { query: { ...query, ...pinned(query, plan) }, body, failed: plan.failed };
    // The preview has shown the warnings, so confirming it accepts them.
    if (plan.needs_force) confirmable.query.force = true;
    confirm.textContent = verb;
  };
  const submit = async () => {
    const confirmed = confirmable;
    if (!confirmed) return showPlan().then(() => false);
    const { failed, failures } = await withTakeBack(post(confirmed)).finally(forget);
    onDone();
    fill(shown, failures.map(warning));
    return failed <= confirmed.failed;
  };
  const options = h("div.stack.tight", { oninput: forget }, fields);
  const confirm = ask({ title, body: [options, shown], verb: "Preview", submit });
  // A double click on Preview must not confirm the plan.
  confirm.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
  if (isComplete) confirm.click();
}
