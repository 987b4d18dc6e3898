package option

// FollowCheck is the name of the meta attribute that holds the ID of the check that a resource follows.
const FollowCheck = "follow-check"

// HealthCheck is the name of the meta attribute that holds the ID of the check that tests a primitive.
const HealthCheck = "health-check"

// The agent of a check.
const (
	CheckProvider = "gpcs"
	CheckType     = "check"
	CheckAgent    = "ocf:" + CheckProvider + ":" + CheckType
)

// CheckAttributePrefix, followed by the ID of a check, is the name of the transient node attribute that holds the
// check's verdict. The attribute is not set while the check has no verdict.
const CheckAttributePrefix = "gpcs-check-"

// The values of a check's node attribute.
const (
	CheckPassed = "1"
	CheckFailed = "0"
)

// IsCheckAgent reports whether class, provider and agentType name CheckAgent.
func IsCheckAgent(class, provider, agentType string) bool {
	return class == "ocf" && provider == CheckProvider && agentType == CheckType
}
