package compare

import (
	"slices"
	"strings"
)

// Rule accepts one kind of difference that test/compare/twin/rules.md describes.
type Rule struct {
	Name    string
	accepts func(*step, Difference) bool
	// endsComparison is true if the difference leaves the clusters in different states, so later steps are not compared.
	endsComparison bool
	// joinsNextStep is true if the next step removes the difference. The two steps are then compared as one.
	joinsNextStep bool
}

// Rules returns the rules that have a table row in page, which is the text of test/compare/twin/rules.md.
func Rules(page string) []Rule {
	return slices.DeleteFunc(slices.Clone(allRules), func(r Rule) bool {
		return !strings.Contains(page, "\n| `"+r.Name+"` |")
	})
}

// allRules lists all rules. The first rule that accepts a difference applies, so those that end the comparison come last.
var allRules = []Rule{
	{Name: "remote-returns", accepts: isRemoteReturn, joinsNextStep: true},
	{Name: "remote-node-entry", accepts: isRemoteNodeEntry},
	{Name: "remote-reconnect", accepts: isRemoteReconnect},
	{Name: "remote-fenced-while-down", accepts: isRemoteFencedWhileDown},
	{Name: "fenced-connection-failure", accepts: isFencedConnectionFailure},
	{Name: "probe-after-cleanup", accepts: isProbeAfterCleanup},
	{Name: "probe-after-unfinished-migration", accepts: isProbeAfterUnfinishedMigration},
	{Name: "remote-history-kept", accepts: isRemoteHistoryKept},
	{Name: "group-not-shown", accepts: isGroupNotShown},
	{Name: "failure-hidden-by-maintenance", accepts: isFailureHiddenByMaintenance},
	{Name: "repeated-action", accepts: isRepeatedAction},
	{Name: "repeated-probe", accepts: isRepeatedProbe},
	{Name: "post-notification", accepts: isPostNotification},
	{Name: "announced-action-not-run", accepts: isAnnouncedActionNotRun},
	{Name: "receiver-stopped-first", accepts: isReceiverStoppedFirst},
	{Name: "stop-parameters", accepts: isStopParameters},
	{Name: "delete-missing-attribute", accepts: isDeleteMissingAttribute},
	{Name: "attribute-of-down-node", accepts: isAttributeOfDownNode},
	{Name: "move-error-status", accepts: isMoveErrorStatus},
	{Name: "move-that-returns", accepts: isMoveThatReturns},
	{Name: "restart-without-effect", accepts: isRestartWithoutEffect},
	{Name: "empty-meta-attributes", accepts: isEmptyMetaAttributes},
	{Name: "restart-after-migration", accepts: isRestartAfterMigration},
	{Name: "restart-before-probe", accepts: isRestartBeforeProbe},
	{Name: "stop-before-fencing", accepts: isStopBeforeFencing},
	{Name: "intermediate-moves", accepts: isIntermediateMove},

	{Name: "move-to-current-node", accepts: isMoveToCurrentNode, endsComparison: true},
	{Name: "disabled-by-failed-delete", accepts: isDisabledByFailedDelete, endsComparison: true},
	{Name: "switchover-tried", accepts: isSwitchoverTried, endsComparison: true},
	{Name: "connection-with-unmanaged-resource", accepts: isConnectionWithUnmanagedResource, endsComparison: true},
	{Name: "remote-not-reconnected", accepts: isRemoteNotReconnected, endsComparison: true},
	{Name: "controller-crash", accepts: isControllerCrash, endsComparison: true},
	{Name: "connection-to-dead-container", accepts: isConnectionToDeadContainer, endsComparison: true},
	{Name: "guest-restarted-by-cleanup", accepts: isGuestRestartedByCleanup, endsComparison: true},
	{Name: "left-in-maintenance", accepts: isLeftInMaintenance, endsComparison: true},
	{Name: "remote-unclean-without-fencing", accepts: isRemoteUncleanWithoutFencing, endsComparison: true},
	{Name: "lost-in-maintenance", accepts: isLostInMaintenance, endsComparison: true},
	{Name: "unreachable-remote", accepts: isUnreachableRemote, endsComparison: true},
	{Name: "attribute-after-join", accepts: isAttributeAfterJoin, endsComparison: true},
	{Name: "attribute-of-remote-node", accepts: isAttributeOfRemoteNode, endsComparison: true},
	{Name: "failure-found-by-repeated-probe", accepts: isFailureFoundByRepeatedProbe, endsComparison: true},
	{Name: "missed-monitor-failure", accepts: isMissedMonitorFailure, endsComparison: true},
	{Name: "missed-connection-loss", accepts: isMissedConnectionLoss, endsComparison: true},
	{Name: "other-replica", accepts: isOtherReplica, endsComparison: true},
	{Name: "attributes-kept", accepts: isAttributeKept, endsComparison: true},
	{Name: "actions-left-for-recheck", accepts: isLeftForRecheck, endsComparison: true},
	{Name: "equivalent-placement", accepts: isEquivalentPlacement, endsComparison: true},
	{Name: "placement-by-status-order", accepts: isPlacementByStatusOrder, endsComparison: true},
}
