// The banners below the header: a change that awaits confirmation, a rolling reboot, and overrides that expire.

import { h, setChildren } from "./dom.js";
import { live } from "./live.js";
import { renderIfChanged } from "./components.js";
import { commandButton } from "./plan.js";
import { countdown, deadline } from "./countdown.js";
import { overrideBanners, relevantOverrides } from "./overrides.js";
import { rebootBanner } from "./reboot.js";
import { loadStyles } from "./operations.js";

/**
 * withoutTimeLeft drops the field that changes with time, so that a banner keeps the focus while it counts down.
 * @param {object} [item]
 */
const withoutTimeLeft = (item) => item && { ...item, seconds_left: undefined };

// banners returns the element that holds the banners and keeps them up to date.
export function banners() {
  const confirmation = h("div"),
    reboot = h("div"),
    overrides = h("div"),
    announcement = h("div", { class: "visually-hidden", role: "alert" });
  const draw = () => {
    const { unconfirmed } = live.snapshot.status,
      job = live.snapshot.rolling_reboot,
      expiring = relevantOverrides();
    if (unconfirmed || job || expiring.length > 0) loadStyles();
    renderIfChanged(confirmation, [withoutTimeLeft(unconfirmed)], () => {
      setChildren(confirmation, unconfirmed && confirmationBanner(unconfirmed));
      setChildren(
        announcement,
        unconfirmed && (unconfirmed.failed ? "A rollback has failed." : "A change is awaiting confirmation."),
      );
    });
    renderIfChanged(reboot, [job, location.hash], () => setChildren(reboot, rebootBanner(job)));
    renderIfChanged(overrides, expiring.map(withoutTimeLeft), () => setChildren(overrides, overrideBanners(expiring)));
  };
  live.on("snapshot", draw);
  addEventListener("hashchange", draw);
  draw();
  return h("div", { class: "banners" }, confirmation, reboot, overrides, announcement);
}

/** @param {api.UnconfirmedChange} unconfirmedChange */
function confirmationBanner({ changes, command, failed, seconds_left }) {
  const change = changes.at(-1);
  return h(
    "div",
    { class: "banner", "data-severity": failed ? "critical" : "warning" },
    h(
      "p",
      {},
      failed
        ? h("b", {}, "An unconfirmed change could not be rolled back: ")
        : h("b", {}, "Unless you confirm it, this change is rolled back ", countdown(deadline(seconds_left)), ": "),
      h("code", {}, command),
      failed && h("span", { class: "banner-detail" }, failed, ". Correct the configuration, then confirm the change."),
    ),
    h(
      "div",
      { class: "row" },
      commandButton("Confirm", "history.confirm", { change }, { title: "Keep the change", class: "primary" }),
      commandButton("Roll back now", "history.undo", { change }),
    ),
  );
}
