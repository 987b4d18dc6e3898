package dbrecord

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

// This file interprets the words of a record that concern the witness. The witness of a pair stores one nonce for each
// database. A node that changes the record without its peer must first swap the record's nonce there for a new one.

// NonceLevel is the first feature level whose agent swaps the nonce, and whose DC checks that. An older node must not
// be a member while a record has a nonce.
const NonceLevel = 9

// The names of the words that this file interprets.
const (
	NonceField        = "nonce"
	OverridesField    = "overrides"
	AsynchronousField = "asynchronous"
	PrimaryField      = "primary"
)

// word returns the value of a word in the text of a record, or "".
func word(text, name string) string {
	for w := range strings.FieldsSeq(text) {
		if value, ok := strings.CutPrefix(w, name+"="); ok {
			return value
		}
	}
	return ""
}

// number returns the decimal number in a text, or 0 if it is not one.
func number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Swaps returns the number with which a nonce begins. Each swap that precedes a write raises it. It is 0 for "".
func Swaps(nonce string) int64 {
	prefix, _, _ := strings.Cut(nonce, "-")
	return number(prefix)
}

// HasNonce reports whether the record of a primitive has a nonce. Only one node of the pair can then continue from that
// record, however long the other one is paused.
func HasNonce(doc *cib.Document, primitive string) bool {
	return word(configured(doc)[Name(primitive)], NonceField) != ""
}

// HasAnyNonce reports whether the record of any database has a nonce.
func HasAnyNonce(doc *cib.Document) bool {
	return slices.ContainsFunc(pairs(doc), func(pair *cib.Element) bool {
		return word(cib.PairValue(pair), NonceField) != ""
	})
}

// IsSynchronous reports whether the record of a primitive names a primary, and permits no loss of commits. No other node
// is then promoted while that primary can acknowledge a commit, provided that the record is the latest one.
func IsSynchronous(doc *cib.Document, primitive string) bool {
	text := configured(doc)[Name(primitive)]
	return word(text, PrimaryField) != "" && word(text, AsynchronousField) == ""
}

// NeedsMajority reports whether the change from one record to the next must reach more than half of all nodes, which
// are both nodes of a pair. A node that missed the change could otherwise swap the nonce and continue from the old
// record. That applies to each change that sets, keeps, renews or removes a nonce, with three exceptions:
//   - It raises the number of swaps, so the old record's nonce is no longer valid.
//   - It is a forced promotion or an adoption, for which the administrator has accepted a loss.
//   - It only raises the confirmed position.
func NeedsMajority(old, next string) bool {
	oldNonce, nextNonce := word(old, NonceField), word(next, NonceField)
	hasNonce := oldNonce != "" || nextNonce != ""
	followsSwap := oldNonce != "" && Swaps(nextNonce) > Swaps(oldNonce)
	isForced := number(word(next, OverridesField)) > number(word(old, OverridesField))
	return hasNonce && !followsSwap && !isForced && !isSameDecision(old, next)
}

// WriteNeedsMajority reports whether NeedsMajority applies to one of the operations. It takes the old record from the
// operation's Selector instead of the CIB, so it also judges a request that an earlier DC has already applied.
func WriteNeedsMajority(ops []cib.Op) bool {
	return slices.ContainsFunc(ops, func(op cib.Op) bool {
		if op.Kind == cib.Patch || !strings.Contains(op.XML, SetID) {
			return false
		}
		e, err := cib.ParseElement([]byte(op.XML))
		return err == nil && isRecord(e) && NeedsMajority(selectedDecision(op.Path), cib.PairValue(e))
	})
}
