package postgresql

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"

	"gpcs/internal/cib/model"
)

// This file decides the password of the role with which standbys log in. That role can copy the whole database.

// PasswordParameter is the agent's parameter for a password that the administrator has chosen.
const PasswordParameter = "replication_password"

// generatedPassword matches what 'pcs postgresql create' has written into the CIB up to release 0.5.0.
var generatedPassword = regexp.MustCompile(`^[A-Z2-7]{26}$`)

// Passwords holds the passwords that one node knows from the configuration.
type Passwords struct {
	// Wanted is the one that the role should have. It is "" if it would need the cluster key, and that is unreadable.
	Wanted string
	// IsChosen is true if Wanted is the administrator's.
	IsChosen bool
	// Fingerprint is the same on all nodes that derive the same Wanted, and reveals nothing about it. It is "" for a
	// chosen one.
	Fingerprint string
	// Exposed is a generated password that every reader of the CIB can see, or "".
	Exposed string
}

// NewPasswords returns the passwords for a value of PasswordParameter. Without a chosen one, each node derives the
// password from the cluster key. It thus has to be neither sent nor backed up, and a new node has it at once.
func NewPasswords(parameter string, clusterKey []byte, primitive string) Passwords {
	if parameter != "" && !generatedPassword.MatchString(parameter) {
		return Passwords{Wanted: parameter, IsChosen: true}
	}
	if len(clusterKey) == 0 {
		return Passwords{Exposed: parameter}
	}
	derive := func(purpose string) string { return deriveSecret(clusterKey, purpose, primitive) }
	return Passwords{Wanted: derive("password"), Fingerprint: derive("fingerprint")[:8], Exposed: parameter}
}

// deriveSecret returns a text that reveals neither the cluster key nor the secret for another purpose.
func deriveSecret(clusterKey []byte, purpose, primitive string) string {
	mac := hmac.New(sha256.New, clusterKey)
	mac.Write([]byte("gpcs postgresql " + purpose + " " + primitive))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Initial returns the password that a node uses until it knows better. stored is the one that it has used last, or "".
func (p Passwords) Initial(stored string) string {
	if p.IsChosen {
		return p.Wanted
	}
	return cmp.Or(stored, p.Exposed, p.Wanted)
}

// Candidates returns the passwords that the role can have, without repetitions and beginning with the likeliest.
func (p Passwords) Candidates(stored string) (found []string) {
	for _, password := range []string{p.Initial(stored), p.Wanted, p.Exposed} {
		if password != "" && !slices.Contains(found, password) {
			found = append(found, password)
		}
	}
	return found
}

// IsConfirmedBy reports whether the status of the primary shows that the role has the wanted password.
func (p Passwords) IsConfirmedBy(primary Status) bool {
	hasDerivedPassword := primary.HasRolePassword && primary.Password == p.Fingerprint
	return p.IsChosen || hasDerivedPassword
}

// IsAgreed reports whether the primary can give the role the derived password, and lock no server out. A server of
// release 0.5.0 knows only the exposed password, so each one has to be seen first. A copy or rewind would fail at its
// next login.
func (p Passwords) IsAgreed(c Cluster, primary string) bool {
	servers := 1
	for _, n := range c.Nodes {
		if n.Name == primary || !n.Started {
			continue
		}
		if n.Status.Password != p.Fingerprint || n.Status.State == Copying || n.Status.State == Rewinding {
			return false
		}
		servers++
	}
	return p.Fingerprint != "" && (p.Exposed == "" || servers >= c.Instances)
}

// AtPromotion returns the password that a new primary gives the role, or "" to leave it as it is. Only a database that
// has never had the derived password gets the exposed one, so that an old CIB cannot bring that back.
func (p Passwords) AtPromotion(c Cluster, primary, stored string, isFirst bool) string {
	hasUsedWanted := stored != "" && stored == p.Wanted
	switch {
	case p.Exposed == "", p.IsAgreed(c, primary), isFirst && hasUsedWanted:
		return p.Wanted
	case isFirst:
		return p.Exposed
	}
	return ""
}

// IsExposedIn reports whether the CIB still has the exposed password. The parameters of a running monitor can be older.
func (p Passwords) IsExposedIn(c *model.Cluster, primitive string) bool {
	return p.Exposed != "" && slices.ContainsFunc(Resources(c), func(r *model.Resource) bool {
		return r.ConfiguredID() == primitive && c.Params(r, nil).Get(PasswordParameter) == p.Exposed
	})
}

// ExposedPath returns the XPath expression for the exposed password of a primitive in the CIB.
func (p Passwords) ExposedPath(primitive string) string {
	const path = "/cib/configuration/resources//primitive[@id='%s']/instance_attributes/nvpair[@name='%s'][@value='%s']"
	return fmt.Sprintf(path, primitive, PasswordParameter, p.Exposed)
}
