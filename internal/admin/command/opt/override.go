package opt

// For is the option that sets an expiry time on an override, such as a standby or a ban.
var For = valued("for", "duration").exact().WithHelp("Revert the change automatically after this duration, such as 30min, 2h or 1d.")
