package postgresql

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/value"
)

// WitnessParameter is false if the record is to have no nonce, as before a downgrade.
const WitnessParameter = "use_witness"

// Mode is the value of the parameter synchronous.
type Mode string

const (
	// Always makes commits wait while no standby is available.
	Always Mode = "always"
	// IfPossible lets the primary continue alone. No other node can then take over.
	IfPossible Mode = "if-possible"
	// Never replicates asynchronously. A failover can lose commits.
	Never Mode = "never"
)

const (
	defaultUser       = "postgres"
	defaultMaxLag     = "16MB"
	defaultMaxWALKeep = "4GB"
)

// DefaultMaxWALKeep returns the limit that applies unless max_wal_keep or PostgreSQL's own settings give another.
func DefaultMaxWALKeep() Size {
	size, _ := ParseSize(defaultMaxWALKeep) // the default is valid
	return size
}

// Params holds the parsed parameters of a resource; see Metadata.
type Params struct {
	PGData, BinDir string // "" if the agent is to find them
	User           string
	Password       string // see NewPasswords
	From           string
	Mode           Mode
	MaxLag         Size
	MaxWALKeep     Size // 0 if it is not set; see DefaultMaxWALKeep
	MaxLoss        Size // 0 for no limit
	TLS            TLS
	UsesWitness    bool
	PgBouncers     []string // see ParsePgBouncers
}

// ParseParams parses and validates the parameters that get returns. After an error, the fields that locate the server
// are still set, so that it can be stopped.
func ParseParams(get func(name string) string) (p Params, err error) {
	p = Params{PGData: get("pgdata"), BinDir: get("bindir"), User: cmp.Or(get("system_user"), defaultUser),
		Password: get(PasswordParameter), From: get("from"), Mode: cmp.Or(Mode(get("synchronous")), Always)}
	if err := p.CheckPaths(); err != nil {
		return p, err
	}
	if strings.ContainsFunc(p.Password, isControl) {
		return p, errors.New("replication_password must not contain control characters")
	}
	var problems []error
	if !slices.Contains([]Mode{Always, IfPossible, Never}, p.Mode) {
		problems = append(problems, fmt.Errorf("synchronous must be %s, %s or %s, not %q",
			Always, IfPossible, Never, p.Mode))
		p.Mode = Always
	}
	size := func(name, fallback string) Size {
		s, err := ParseSize(cmp.Or(get(name), fallback))
		if err != nil && get(name) != "" {
			problems = append(problems, fmt.Errorf("%s: %w", name, err))
			s, _ = ParseSize(fallback) // 0 for an empty fallback
		}
		return s
	}
	p.MaxLag = size("max_lag", defaultMaxLag)
	p.MaxWALKeep = size("max_wal_keep", "")
	p.MaxLoss = size("max_loss", "")
	usesWitness, isBool := value.Bool(cmp.Or(get(WitnessParameter), "true"))
	if !isBool {
		problems = append(problems, fmt.Errorf("%s must be true or false, not %q", WitnessParameter, get(WitnessParameter)))
	}
	p.UsesWitness = usesWitness || !isBool
	p.TLS, err = parseTLS(get)
	if err != nil {
		problems = append(problems, err)
	}
	p.PgBouncers, err = ParsePgBouncers(get(PgBouncerParameter))
	if err != nil {
		problems = append(problems, err)
	}
	if problems != nil {
		return p, DefaultUsedError{errors.Join(problems...)}
	}
	return p, nil
}

// CheckPaths validates pgdata and bindir.
func (p Params) CheckPaths() error {
	for _, param := range []struct{ name, dir string }{{"pgdata", p.PGData}, {"bindir", p.BinDir}} {
		if param.dir != "" && !isPlainPath(param.dir) {
			return fmt.Errorf("%s must be an absolute path, not %q", param.name, param.dir)
		}
	}
	return nil
}

func isPlainPath(text string) bool { return path.IsAbs(text) && !strings.ContainsFunc(text, isControl) }

// UsualWALKeep returns the WAL that every node keeps, whatever its slots need. See DefaultWALKeep for a small volume.
func (p Params) UsualWALKeep() Size { return cmp.Or(p.MaxWALKeep, DefaultMaxWALKeep()) / 4 }

// ReportingNodes returns the names in the parameter reporting_nodes.
func ReportingNodes(value string) []string {
	return strings.Fields(strings.ReplaceAll(value, ",", " "))
}

// DefaultUsedError means that ParseParams has replaced invalid values by their defaults. That is no reason to stop a
// database.
type DefaultUsedError struct{ error }

func isControl(r rune) bool { return r < ' ' || r == 0x7F }

// Size is an amount of WAL in megabytes of 2^20 bytes, as in postgresql.conf.
type Size int64

// ParseSize parses a positive size such as 16MB or 4GB.
func ParseSize(text string) (Size, error) {
	const largest = 1<<31 - 1 // of PostgreSQL's settings
	for i, unit := range []string{"MB", "GB", "TB"} {
		if digits, ok := strings.CutSuffix(text, unit); ok {
			if n, err := strconv.ParseUint(digits, 10, 31); err == nil && n > 0 && n<<(10*i) <= largest {
				return Size(n << (10 * i)), nil
			}
		}
	}
	return 0, fmt.Errorf("%q is not a size such as 16MB or 4GB", text)
}

// Bytes returns the size in bytes.
func (s Size) Bytes() int64 { return int64(s) << 20 }

func (s Size) String() string {
	if s != 0 && s%1024 == 0 {
		return fmt.Sprintf("%dGB", s/1024)
	}
	return fmt.Sprintf("%dMB", int64(s))
}
