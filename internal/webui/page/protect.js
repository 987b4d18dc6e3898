// The form for "pcs cluster protect".

import { checkAndPreview, formButton } from "./form.js";
import { passwordField, submitAfterLogin } from "./host-login.js";

/** @returns {HTMLElement | null} */
export function protectButton() {
  /** @type {Params} */
  let entered = {};
  return formButton("Protect the cluster ...", "cluster.protect", {
    permission: "full",
    intro:
      "Enables fencing while resources keep running. Two nodes without fence devices need a witness, which is a third host with gpcs.",
    fields: [{ name: "witness" }, passwordField, { name: "fast" }, { name: "no_fast" }, { name: "watchdog_timeout" }],
    build(params) {
      entered = params;
      const { witness, fast, no_fast, watchdog_timeout } = params;
      return ["cluster.protect", { witness, fast, no_fast, watchdog_timeout }];
    },
    submit: (command, params) =>
      submitAfterLogin(entered.witness, entered._password, () =>
        checkAndPreview(command, params, "Protect the cluster"),
      ),
  });
}
