package dbclient

import "time"

// Gap is the time between two successive acknowledged writes.
type Gap struct{ Before, After Write }

// Duration returns the time during which no write was acknowledged.
func (g Gap) Duration() time.Duration { return g.After.At.Sub(g.Before.At) }

// Outages returns the gaps in which a write failed.
func Outages(writes []Write) (outages []Gap) {
	for i := 1; i < len(writes); i++ {
		if writes[i].Number != writes[i-1].Number+1 {
			outages = append(outages, Gap{writes[i-1], writes[i]})
		}
	}
	return outages
}

// LongestGap returns the duration of the longest gap, whether its writes failed or were only slow.
func LongestGap(writes []Write) (longest time.Duration) {
	for i := 1; i < len(writes); i++ {
		longest = max(longest, Gap{writes[i-1], writes[i]}.Duration())
	}
	return longest
}
