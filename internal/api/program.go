package api

// The environment in which gpcsd runs gpcs on behalf of a user.
const (
	// EnvCaller names the user on whose behalf the CLI acts; see client.CallerEnviron.
	// EnvUser and EnvGroups are pcs's variables for the same purpose, and apply if EnvCaller is not set.
	EnvCaller = "GPCS_CALLER"
	EnvUser   = "CIB_user"
	EnvGroups = "CIB_user_groups" // separated by spaces
	// EnvPassword is the value of -p: everybody can read a process's arguments,
	// its environment root alone.
	EnvPassword = "GPCS_PASSWORD"
)
