package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/charset"
)

// tokenStateFile is the name of the file next to pcs_users.conf that holds the data that pcsd's format cannot store.
const tokenStateFile = "gpcs-tokens.json"

const tokenStateFormat = 1

// Tokens stores the tokens that this node has issued.
//
// Login tokens are in pcs_users.conf, exactly as pcsd writes it. Named tokens are only in gpcs-tokens.json,
// and only as digests. pcsd and earlier releases of gpcs ignore that file, so they refuse a named token
// instead of ignoring its scope. Other processes may change both files at any time.
type Tokens struct {
	logins cachedFile[loginList]
	state  cachedFile[tokenState]

	mu sync.Mutex
	// lastUsed maps a token's digest to the time of its last use since this process started. Each update saves it.
	lastUsed map[string]time.Time
}

// NewTokens returns the store whose login tokens are in file.
func NewTokens(file string) *Tokens {
	return &Tokens{
		logins:   cachedFile[loginList]{path: file, parse: parseLogins},
		state:    cachedFile[tokenState]{path: filepath.Join(filepath.Dir(file), tokenStateFile), parse: parseTokenState},
		lastUsed: map[string]time.Time{},
	}
}

// loginEntry is one entry of pcs_users.conf.
type loginEntry struct {
	CreationDate string `json:"creation_date"`
	Token        string `json:"token"`
	Username     string `json:"username"`
}

const creationDateLayout = "2006-01-02 15:04:05 -0700"

// loginList is the content of pcs_users.conf.
type loginList struct {
	entries []loginEntry
	// users maps digests to user names. Keying by digest prevents timing attacks on the tokens.
	users map[string]string
}

func parseLogins(data []byte) (loginList, error) {
	list := loginList{entries: []loginEntry{}, users: map[string]string{}}
	if len(bytes.TrimSpace(data)) == 0 {
		return list, nil
	}
	if err := charset.JSON(data, &list.entries); err != nil {
		return list, err
	}
	for _, e := range list.entries {
		list.users[digestOf(e.Token)] = e.Username
	}
	return list, nil
}

// tokenState is the content of gpcs-tokens.json.
type tokenState struct {
	Format int `json:"format_version"`
	// Tokens maps the digest of a token to its record. Login tokens issued by pcsd or by earlier releases initially
	// have no record.
	Tokens map[string]tokenRecord `json:"tokens"`
	// Holders names the nodes that have had a copy of this node's node token.
	Holders tokenHolders `json:"node_token_holders,omitzero"`
}

// tokenRecord describes one token. Name, User, Scope, Created and Expires are set only for named tokens.
type tokenRecord struct {
	Name    string    `json:"name,omitempty"`
	User    string    `json:"user,omitempty"`
	Scope   Scope     `json:"scope,omitempty"`
	Created time.Time `json:"created,omitzero"`
	Expires time.Time `json:"expires,omitzero"`

	LastUsed time.Time `json:"last_used,omitzero"`
	// Source is the address that the login came from.
	Source string `json:"source,omitempty"`
	// Stamp is a digest of the account's state when the token was issued. It is empty if the token does not depend on
	// that state.
	Stamp string `json:"account_stamp,omitempty"`
	// Node is set once the token has been seen in this node's own entry in known-hosts.
	Node bool `json:"node,omitempty"`
	// Retired is set on a node token when a rotation starts. The record outlives the token, so that a stale
	// known-hosts file can be recognized.
	Retired time.Time `json:"retired,omitzero"`
}

func parseTokenState(data []byte) (tokenState, error) {
	state := tokenState{Format: tokenStateFormat}
	if len(data) > 0 {
		if err := charset.JSON(data, &state); err != nil {
			return state, err
		}
	}
	if state.Format != tokenStateFormat {
		return state, fmt.Errorf("unsupported format version %d", state.Format)
	}
	if state.Tokens == nil {
		state.Tokens = map[string]tokenRecord{}
	}
	for digest := range state.Tokens {
		if len(digest) != 2*sha256.Size {
			return state, fmt.Errorf("a key of \"tokens\" has %d characters: expected a SHA-256 digest", len(digest))
		}
	}
	return state, nil
}

// digestOf returns the SHA-256 of text in hexadecimal.
func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// tokenSet is a mutable copy of both token files.
type tokenSet struct {
	logins []loginEntry
	tokenState
}

// read returns the content of both files, merged with the last-used times in memory.
func (t *Tokens) read() (*tokenSet, error) {
	logins, err := t.logins.read()
	if err != nil {
		return nil, err
	}
	state, err := t.state.read()
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for digest, used := range t.lastUsed {
		record := state.Tokens[digest]
		if _, isLogin := logins.users[digest]; !isLogin && record.Name == "" {
			delete(t.lastUsed, digest)
		} else if used.After(record.LastUsed) {
			record.LastUsed = used
			state.Tokens[digest] = record
		}
	}
	return &tokenSet{logins.entries, state}, nil
}

// lastUsedResolution limits how often the use of a token causes a write.
const lastUsedResolution = time.Hour

// lastUsedSince returns LastUsed, or created if the rounding has put LastUsed before that time.
func (r tokenRecord) lastUsedSince(created time.Time) time.Time {
	if !r.LastUsed.IsZero() && r.LastUsed.Before(created) {
		return created
	}
	return r.LastUsed
}

func (t *Tokens) markUsed(digest string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastUsed[digest] = now.UTC().Truncate(lastUsedResolution)
}

// update applies edit to the stored tokens and saves the files that have changed.
func (t *Tokens) update(edit func(*tokenSet) error) error {
	return withDirLock(filepath.Dir(t.logins.path), func() error {
		set, err := t.read()
		if err != nil {
			return err
		}
		before := slices.Clone(set.logins)
		if err := edit(set); err != nil {
			return err
		}
		// A login token without a record would stay valid after its account changes. Records are therefore saved before
		// tokens, and the record of a revoked token is deleted only by a later update.
		set.dropUnusedRecords(before)
		if err := t.saveState(set.tokenState); err != nil {
			return err
		}
		if slices.Equal(before, set.logins) {
			return nil
		}
		data, err := json.MarshalIndent(set.logins, "", "    ")
		if err != nil {
			return err
		}
		return atomicfile.Write(t.logins.path, data, 0o600)
	})
}

func (t *Tokens) saveState(state tokenState) error {
	stored, err := t.state.load()
	if err != nil {
		return err
	}
	old, _ := json.MarshalIndent(stored, "", "  ") // cannot fail for a value that was decoded from JSON
	data, err := json.MarshalIndent(state, "", "  ")
	if err != nil || bytes.Equal(old, data) {
		return err
	}
	return atomicfile.Write(t.state.path, data, 0o600)
}

// maxRetiredRecords is the maximum number of records that are kept for revoked node tokens.
const maxRetiredRecords = 64

// dropUnusedRecords deletes the records of login tokens that are neither in s nor in stored, the list on disk. It keeps
// the newest maxRetiredRecords records of retired node tokens.
func (s *tokenSet) dropUnusedRecords(stored []loginEntry) {
	inUse := map[string]bool{}
	for _, e := range slices.Concat(stored, s.logins) {
		inUse[digestOf(e.Token)] = true
	}
	var retired []string
	maps.DeleteFunc(s.Tokens, func(digest string, r tokenRecord) bool {
		unused := !inUse[digest] && r.Name == ""
		if unused && !r.Retired.IsZero() {
			retired = append(retired, digest)
			return false
		}
		return unused
	})
	slices.SortFunc(retired, func(a, b string) int { return s.Tokens[b].Retired.Compare(s.Tokens[a].Retired) })
	for _, digest := range retired[min(len(retired), maxRetiredRecords):] {
		delete(s.Tokens, digest)
	}
}
