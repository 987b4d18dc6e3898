package fence

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"gpcs/internal/cib"
)

// The ledger is a file on each node that holds all records that the node has seen, one per line. While the cluster
// runs, the CIB distributes the records. After a cluster restart, the members add the records that the CIB lacks.
// Records that two partitions write concurrently have the same predecessor, so the hash chain can fork.

// PrintLedger encodes records in the format of the ledger file.
func PrintLedger(list []Record) []byte {
	var b bytes.Buffer
	for _, r := range list {
		line, err := json.Marshal(r)
		if err != nil {
			panic(err) // encoding strings and numbers cannot fail
		}
		b.Write(line)
		b.WriteByte('\n')
	}
	return b.Bytes()
}

// ParseLedger parses a ledger file. It returns the records, oldest first, and the number of invalid lines. A later line
// replaces an earlier one that differs only in fields that are not hashed. A repeated write can leave such lines too.
func ParseLedger(data []byte) (list []Record, bad int) {
	type identity struct{ id, hash, sum string }
	seen := map[identity]int{}
	for line := range bytes.Lines(data) {
		var r Record
		if json.Unmarshal(line, &r) != nil || r.ID == "" {
			bad++
			continue
		}
		key := identity{r.ID, r.Hash, r.computeHash()}
		if i, found := seen[key]; found {
			list[i] = r
			continue
		}
		seen[key] = len(list)
		list = append(list, r)
	}
	sortRecords(list)
	return list, bad
}

// Missing returns the records of the first list that are absent from the second.
func Missing(list, other []Record) []Record {
	isInOther := make(map[string]bool, len(other))
	for _, r := range other {
		isInOther[r.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(r Record) bool { return isInOther[r.ID] })
}

// Offer returns the operations that add missing ledger records to the CIB. Of the records of both, the CIB keeps the
// newest maxRecords.
func Offer(doc *cib.Document, ledger []Record) []cib.Op {
	have := Records(doc)
	newest := Merge(have, ledger)
	newest = newest[max(0, len(newest)-maxRecords):]
	var ops []cib.Op
	for _, r := range Missing(newest, have) {
		r.Archived = true // as in Pacemaker, the history does not outlast the cluster
		ops = append(ops, addRecordOp(r))
	}
	for _, r := range Missing(have, newest) {
		ops = append(ops, dropRecordOp(r))
	}
	return ops
}

// Merge returns the union of two lists of records, oldest first. If both contain an ID, the record from a takes
// precedence. Use Differ to detect such conflicts.
func Merge(a, b []Record) []Record {
	list := slices.Concat(a, Missing(b, a))
	sortRecords(list)
	return list
}

// Differ returns the first record in b whose ID also appears in a with a different hash.
func Differ(a, b []Record) (Record, bool) {
	hashes := make(map[string]string, len(a))
	for _, r := range a {
		hashes[r.ID] = r.Hash
	}
	for _, r := range b {
		if h, both := hashes[r.ID]; both && h != r.Hash {
			return r, true
		}
	}
	return Record{}, false
}

// Verify checks that the hash of each record is correct and that its predecessor is in the list. Only the predecessor
// of the oldest record may be missing.
func Verify(list []Record) error {
	hashes := map[string]bool{"": true} // a record that begins a chain has no predecessor
	for _, r := range list {
		hashes[r.Hash] = true
	}
	for i, r := range list {
		if r.computeHash() != r.Hash {
			return fmt.Errorf("record %s (%s of %s) was changed after it was written", r.ID, r.Action, r.Target)
		}
		if i > 0 && !hashes[r.Prev] {
			return fmt.Errorf("the record before %s (%s of %s) is missing", r.ID, r.Action, r.Target)
		}
	}
	return nil
}
