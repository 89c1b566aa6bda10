// Signing in and out. Both load the page again, so that nothing of the caller before stays in it.
import { allNamespaces, call, caller, credential, isUnanswered, url } from "./api.js";
import { ask, field, h, muted } from "./dom.js";
import { identity, visible } from "./format.js";
import { sleep } from "./tasks.js";

const UNVERIFIED =
  "The servers have no list of digest users, so they cannot refuse a wrong password. You are " +
  "shown as unverified until the password has opened something.";

const control = document.getElementById("account");
const isVerified = () => sessionStorage.getItem("verified") !== null;

function askToSignIn() {
  const user = h("input", { required: true, autocomplete: "username" });
  const password = h("input", { type: "password", autocomplete: "current-password" });
  const scheme = h("select", {}, h("option", {}, "digest"), h("option", {}, "sasl"));
  const submit = async () => {
    const as = `${scheme.value}:${user.value}:${password.value}`;
    await call("GET", url("whoami", ""), { as });
    sessionStorage.setItem("credential", as);
    location.reload();
  };
  const body = [
    field("User", user),
    field("Password", password),
    field("Scheme", scheme),
    muted(UNVERIFIED),
  ];
  ask({ title: "Sign in", body, verb: "Sign in", submit });
}

function askToSignOut() {
  const submit = () => {
    sessionStorage.clear();
    location.reload();
  };
  const body = [
    caller.identities.map((one) => h("div.path", {}, identity(one))),
    muted(caller.administrator ? "You are an administrator." : "You are not an administrator."),
    !isVerified() && credential().startsWith("digest:") && h("p.notice.warn", {}, UNVERIFIED),
  ];
  ask({ title: "Your identities", body, verb: "Sign out", submit });
}

function showUser() {
  const user = visible(credential().split(":")[1]);
  control.textContent = isVerified() ? user : `${user} (unverified)`;
  control.classList.toggle("warn", !isVerified());
}

// To be called with any evidence that the password is right.
export function markVerified() {
  if (!credential()) return;
  sessionStorage.setItem("verified", "");
  showUser();
}

// Returns true if the credential gives a right that a caller without it lacks.
async function hasPrivileges() {
  if (caller.identities.some(({ scheme }) => ["sasl", "super"].includes(scheme))) return true;
  const anonymous = await call("GET", url("whoami", ""), { as: null });
  if (caller.administrator && !anonymous.administrator) return true;
  const roles = async (as) =>
    (await allNamespaces(as))
      .filter(({ role }) => role !== "UNSPECIFIED")
      .map(({ path, role }) => `${path} ${role}`);
  const [own, common] = await Promise.all([roles(), roles(null)]);
  return own.some((role) => !common.includes(role));
}

// To be called once `caller` is known.
export async function checkAccount() {
  while (credential() && !isVerified()) {
    try {
      if (await hasPrivileges()) markVerified();
      return;
    } catch (error) {
      if (!isUnanswered(error)) return;
      await sleep(1000);
    }
  }
}

export function setUpAccount() {
  if (credential()) showUser();
  control.addEventListener("click", credential() ? askToSignOut : askToSignIn);
}
