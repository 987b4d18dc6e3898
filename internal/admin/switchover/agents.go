package switchover

import "gpcs/internal/cib/model"

// agentTraits describes how an agent deviates from the usual handling of promotion scores. Usually, each instance that
// may be promoted has a positive score, and no instance outranks the promoted one after its first monitor. This holds
// for Stateful and pgsqlms. Agent metadata does not describe scores, so the traits come from the agents' source code.
type agentTraits struct {
	// elects is true if only the promoted instance has a score. After a demotion, the running instances compare their
	// data and give the score to one of them. The old primary must stop, because it could win that election.
	elects bool
	// keepsScores is true if an instance computes its score only when it starts. The old primary must restart if it
	// outranks the target.
	keepsScores bool
	// scoresStaleData is true if an instance with outdated data has a positive score. An up-to-date instance has the
	// score of the primary, or one point less if it is a diskless client.
	scoresStaleData bool
	// locksOldPrimary is true if a demotion stops the server and leaves a lock file that prevents its next start.
	locksOldPrimary bool
}

// traitsByAgent is indexed by provider and type.
var traitsByAgent = map[string]agentTraits{
	"heartbeat:mariadb": {elects: true},
	"heartbeat:pgsql":   {locksOldPrimary: true},
	"heartbeat:redis":   {keepsScores: true},
	"linbit:drbd":       {scoresStaleData: true},
}

func traitsOf(primitive *model.Resource) agentTraits {
	return traitsByAgent[primitive.Provider+":"+primitive.Type]
}
