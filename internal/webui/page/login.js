// The login dialog. It covers the current screen, so that no input is lost when a session expires.

import { h, messageOf, setChildren } from "./dom.js";
import { RequestError, send } from "./api.js";
import { live } from "./live.js";

const channel = new BroadcastChannel("gpcs-login");
/** @type {Promise<void> | null} */
let pendingLogin = null;

// login resolves when the user has logged in, in this tab or in another tab.
export const login = () => (pendingLogin ??= showLoginDialog().finally(() => (pendingLogin = null)));

/** @returns {Promise<void>} */
function showLoginDialog() {
  return new Promise((resolve) => {
    const previous = live.session;
    let busy = false,
      countdownTimer = 0;
    const user = h("input", {
      id: "user",
      name: "username",
      autocomplete: "username",
      autocapitalize: "none",
      spellcheck: "false",
      required: true,
      value: previous.user || "hacluster",
    });
    const password = h("input", {
      id: "password",
      name: "password",
      type: "password",
      autocomplete: "current-password",
      required: true,
    });
    const message = h("p", { class: "bad", role: "alert" });
    const form = h(
      "form",
      { onsubmit: submit },
      h("h1", {}, previous.cluster || "gpcs"),
      h("p", { class: "muted" }, previous.node ? `Cluster management on ${previous.node}` : "Cluster management"),
      h("label", {}, "User", user),
      h("label", {}, "Password", password),
      message,
      h("button", { class: "primary" }, "Log in"),
      h("p", { class: "muted small" }, "Log in as a member of the haclient group."),
    );
    const dialog = h("dialog", { class: "login", "aria-label": "Log in", oncancel: (e) => e.preventDefault() }, form);

    /** @param {Event} event */
    async function submit(event) {
      event.preventDefault();
      if (busy) return;
      busy = true;
      clearInterval(countdownTimer);
      setChildren(message);
      const delayTimer = setTimeout(
        () => setChildren(message, "The node delays its response after failed logins."),
        1500,
      );
      try {
        const response = await send("POST", "session", { body: { user: user.value, password: password.value } });
        channel.postMessage("in");
        close(await response.json());
      } catch (error) {
        password.select();
        // The node delays any earlier attempt.
        const retryAt = Date.now() + (error instanceof RequestError ? error.wait : 0);
        const showCountdown = () => {
          const secondsLeft = Math.ceil((retryAt - Date.now()) / 1000);
          setChildren(message, messageOf(error), secondsLeft > 0 && ` Try again in ${secondsLeft} s.`);
          if (secondsLeft <= 0) clearInterval(countdownTimer);
        };
        countdownTimer = setInterval(showCountdown, 1000);
        showCountdown();
      } finally {
        clearTimeout(delayTimer);
        busy = false;
      }
    }

    /** @param {api.Session} session */
    function close(session) {
      // Another user may have other permissions.
      if (previous.user && previous.user !== session.user) return location.reload();
      live.session = session;
      channel.onmessage = null;
      clearInterval(countdownTimer);
      dialog.close();
      dialog.remove();
      resolve();
    }

    channel.onmessage = async () => {
      /** @type {api.Session} */
      const session = await (await send("GET", "session")).json();
      if (session.user) close(session);
    };
    document.body.append(dialog);
    dialog.showModal();
    (user.value ? password : user).focus();
  });
}

// logout ends the session in all tabs.
export async function logout() {
  (await import("./batch.js")).discardAllBatches();
  await send("DELETE", "session");
  location.reload();
}
