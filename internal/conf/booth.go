package conf

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
)

// BoothItem is one "name = value" line of a booth configuration. Only tickets have Options.
type BoothItem struct {
	Name, Value string
	Options     []BoothItem
}

// Booth is a configuration of booth, the ticket manager for multi-site clusters. It holds the global options first, and
// then the tickets. See boothd(8).
type Booth struct{ items []BoothItem }

// BoothKeySize is the size of booth's authkey in bytes.
const BoothKeySize = 64

// Names of booth options. A global option is moved before the tickets, wherever it appears in the file.
var (
	boothGlobalNames = []string{"transport", "port", "name", "authfile", "maxtimeskew", "site", "arbitrator",
		"site-user", "site-group", "arbitrator-user", "arbitrator-group", "debug", "ticket", boothAuthfileSwitch}
	boothTicketNames = []string{"acquire-after", "attr-prereq", "before-acquire-handler", "expire", "mode",
		"renewal-freq", "retries", "timeout", "weights"}
)

// boothAuthfileSwitch is an option that some builds of boothd require in order to use the authfile. Other builds reject
// it.
const boothAuthfileSwitch = "enable-authfile"

// boothLines matches a line with a bare, single-quoted or double-quoted value. A comment may follow a quoted value.
var boothLines = []func() *regexp.Regexp{
	lazyregexp.Of(`^([a-zA-Z0-9_-]+)\s*=\s*([^'"]+)$`),
	lazyregexp.Of(`^([a-zA-Z0-9_-]+)\s*=\s*'([^']*)'\s*(?:#.*)?$`),
	lazyregexp.Of(`^([a-zA-Z0-9_-]+)\s*=\s*"([^"]*)"\s*(?:#.*)?$`),
}

// BoothLinesError lists the lines of a booth configuration that cannot be parsed.
type BoothLinesError struct{ Lines []string }

// Error returns the pcs message for the lines, without a file name.
func (e BoothLinesError) Error() string { return e.In("") }

// In returns the pcs message for the lines in the named file.
func (e BoothLinesError) In(file string) string {
	plural := ""
	if len(e.Lines) > 1 {
		plural = "s"
	}
	if file != "" {
		file = " '" + file + "'"
	}
	return "unexpected line" + plural + " in booth config" + file + ":\n" + strings.Join(e.Lines, "\n")
}

// NewBooth returns a configuration with the given sites, arbitrators and authkey file.
func NewBooth(sites, arbitrators []string, authfile string) *Booth {
	b := &Booth{}
	for _, s := range sites {
		b.items = append(b.items, BoothItem{Name: "site", Value: s})
	}
	for _, a := range arbitrators {
		b.items = append(b.items, BoothItem{Name: "arbitrator", Value: a})
	}
	b.set("authfile", authfile)
	return b
}

// ParseBooth parses a booth configuration. Like pcs, it discards comments. Any error is a BoothLinesError.
func ParseBooth(data []byte) (*Booth, error) {
	var global, tickets []BoothItem
	var bad []string
	for _, line := range strings.Split(string(charset.Text(data)), "\n") {
		line = strings.TrimSpace(strings.ReplaceAll(line, "\u00a0", " ")) // text copied from web pages has no-break spaces
		item, ok := boothLine(line)
		switch {
		case !ok && line != "" && line[0] != '#':
			bad = append(bad, line)
		case !ok:
		case item.Name == "ticket":
			tickets = append(tickets, item)
		case len(tickets) == 0 || slices.Contains(boothGlobalNames, item.Name):
			global = append(global, item)
		default:
			last := &tickets[len(tickets)-1]
			last.Options = append(last.Options, item)
		}
	}
	if len(bad) > 0 {
		return nil, BoothLinesError{bad}
	}
	return &Booth{items: append(global, tickets...)}, nil
}

func boothLine(line string) (BoothItem, bool) {
	for _, form := range boothLines {
		if m := form().FindStringSubmatch(line); m != nil {
			return BoothItem{Name: m[1], Value: m[2]}, true
		}
	}
	return BoothItem{}, false
}

// Bytes returns the content of the configuration file.
func (b *Booth) Bytes() []byte {
	var text strings.Builder
	for _, item := range b.items {
		fmt.Fprintf(&text, "%s\n", item.line())
		for _, o := range item.Options {
			fmt.Fprintf(&text, "  %s\n", o.line())
		}
	}
	return []byte(text.String())
}

// line returns the item without its options. It quotes a ticket's name, as pcs does, and any value that
// would otherwise be parsed differently.
func (i BoothItem) line() string {
	quote := ""
	switch {
	case strings.Contains(i.Value, `"`):
		quote = "'"
	case i.Name == "ticket", i.Value == "", strings.Contains(i.Value, "'"), i.Value != strings.TrimSpace(i.Value):
		quote = `"`
	}
	return i.Name + " = " + quote + i.Value + quote
}

// validateBoothItem refuses a name or value that cannot be written as one line of the configuration.
func validateBoothItem(name, value string) report.List {
	line := BoothItem{Name: name, Value: value}.line()
	if parsed, ok := boothLine(line); ok && parsed.Name == name && parsed.Value == value && !strings.ContainsAny(line, "\r\n") {
		return nil
	}
	return report.List{report.NewError("INVALID_OPTION_VALUE", fmt.Sprintf("cannot write %q to the booth configuration. "+
		"Use only letters, digits, - and _ in the name, and no line break or mixed quotes in the value", name+"="+value))}
}

// set replaces all occurrences of a global option with a single one at the top of the file. An empty value removes the
// option.
func (b *Booth) set(name, value string) {
	kept := slices.DeleteFunc(slices.Clone(b.items), func(i BoothItem) bool { return i.Name == name })
	if value != "" {
		kept = append([]BoothItem{{Name: name, Value: value}}, kept...)
	}
	b.items = kept
}

// EnableAuthfile adds or removes the enable-authfile option, which makes boothd use its authfile.
func (b *Booth) EnableAuthfile(on bool) {
	b.set(boothAuthfileSwitch, map[bool]string{true: "yes"}[on])
}

// Authfile returns the path of the authkey file, or "" if none is configured.
func (b *Booth) Authfile() string {
	for _, i := range slices.Backward(b.items) {
		if i.Name == "authfile" {
			return i.Value
		}
	}
	return ""
}

// ValidateBoothName checks the name of a booth instance, which is used in file names.
func ValidateBoothName(name string) report.List {
	if !strings.Contains(name, "/") {
		return nil
	}
	return report.List{report.NewError("BOOTH_INVALID_NAME",
		fmt.Sprintf("booth name '%s' is not valid, it cannot contain / characters", name))}
}

// ValidateBoothPeers checks the sites and arbitrators of a new configuration. Their total must be odd, so that one side
// of a network split always has a majority.
func ValidateBoothPeers(sites, arbitrators []string) report.List {
	var out report.List
	peers := append(slices.Clone(sites), arbitrators...)
	if len(sites) < 2 {
		entered := "missing"
		if len(sites) > 0 {
			entered = report.Quote(sites)
		}
		out = append(out, report.NewError("BOOTH_LACK_OF_SITES",
			"lack of sites for booth configuration (need 2 at least): sites "+entered))
	}
	if len(peers)%2 == 0 {
		out = append(out, report.NewError("BOOTH_EVEN_PEERS_NUM",
			fmt.Sprintf("odd number of peers is required (entered %d peers)", len(peers))))
	}
	for _, address := range sites {
		out = append(out, validateBoothItem("site", address)...)
	}
	for _, address := range arbitrators {
		out = append(out, validateBoothItem("arbitrator", address)...)
	}
	count := map[string]int{}
	for _, p := range peers {
		count[p]++
	}
	if twice := keysWhere(count, func(p string) bool { return count[p] > 1 }); len(twice) > 0 {
		out = append(out, report.NewError("BOOTH_ADDRESS_DUPLICATION", "duplicate address for booth configuration: "+report.Quote(twice)))
	}
	return out
}

var boothTicketName = lazyregexp.Of(`^[a-zA-Z0-9-]{1,63}$`)

// ValidateBoothTicketName checks the name of a ticket.
func ValidateBoothTicketName(name string) report.List {
	if boothTicketName().MatchString(name) {
		return nil
	}
	return report.List{report.NewError("BOOTH_TICKET_NAME_INVALID",
		fmt.Sprintf("booth ticket name '%s' is not valid, use up to 63 alphanumeric characters or dash", name))}
}

// ValidateAddTicket checks a new ticket. If force is true, unknown options produce warnings instead of errors.
func (b *Booth) ValidateAddTicket(name string, options map[string]string, force bool) report.List {
	out := ValidateBoothTicketName(name)
	if slices.Contains(b.Tickets(), name) {
		out = append(out, report.NewError("BOOTH_TICKET_DUPLICATE",
			fmt.Sprintf("booth ticket name '%s' already exists in configuration", name)))
	}
	out = append(out, checkOptionNames(options, boothTicketNames, boothGlobalNames, "booth ticket", "", force)...)
	for _, o := range slices.Sorted(maps.Keys(options)) {
		if o != "mode" && strings.TrimSpace(options[o]) == "" {
			out = append(out, report.NewError("INVALID_OPTION_VALUE", o+" cannot be empty"))
		}
		out = append(out, validateBoothItem(o, strings.TrimSpace(options[o]))...)
	}
	if mode, ok := options["mode"]; ok && !slices.Contains([]string{"auto", "manual"}, strings.ToLower(strings.TrimSpace(mode))) {
		text := fmt.Sprintf("'%s' is not a valid mode value, use 'auto', 'manual'", mode)
		out = append(out, report.NewOverridable("INVALID_OPTION_VALUE", text, report.Force, force))
	}
	return out
}

// TimingWarnings returns a warning for each ticket whose timing options prevent boothd from starting. boothd requires
// that all retries finish before the next renewal. See boothd(8).
func (b *Booth) TimingWarnings() report.List {
	var out report.List
	defaults := map[string]string{"expire": "600", "timeout": "5", "retries": "10"}
	for _, i := range b.items {
		if i.Name != "ticket" {
			continue
		}
		set := maps.Clone(defaults)
		for _, o := range i.Options {
			set[o.Name] = o.Value
		}
		if i.Value == "__defaults__" {
			defaults = set
		} else if problem := timingProblem(set); problem != "" {
			out = append(out, report.NewWarning("BOOTH_TICKET_REFUSED", fmt.Sprintf("boothd will not start with ticket '%s': %s", i.Value, problem)))
		}
	}
	return out
}

var wholeSeconds = lazyregexp.Of(`^[0-9]+$`)

func timingProblem(set map[string]string) string {
	for _, name := range []string{"expire", "timeout", "renewal-freq", "acquire-after"} {
		if text := set[name]; text != "" && !wholeSeconds().MatchString(text) {
			return fmt.Sprintf("%s must be a whole number of seconds, not '%s'", name, text)
		}
	}
	retries, err := strconv.Atoi(set["retries"])
	if err != nil || retries < 3 || retries > 100 {
		return "retries must be a number from 3 to 100"
	}
	seconds := func(name string) int { n, _ := strconv.Atoi(set[name]); return n }
	renewal := seconds("renewal-freq")
	if renewal == 0 {
		renewal = seconds("expire") / 2
	}
	if sends := seconds("timeout") * (retries + 1); sends >= renewal {
		return fmt.Sprintf("timeout * (retries + 1) is %d s, but must be less than the renewal interval of %d s (renewal-freq, or half of expire)", sends, renewal)
	}
	return ""
}

// AddTicket appends a ticket with its options.
func (b *Booth) AddTicket(name string, options map[string]string) {
	ticket := BoothItem{Name: "ticket", Value: name}
	for _, o := range slices.Sorted(maps.Keys(options)) {
		value := strings.TrimSpace(options[o])
		if o == "mode" {
			value = strings.ToLower(value)
		}
		ticket.Options = append(ticket.Options, BoothItem{Name: o, Value: value})
	}
	b.items = append(b.items, ticket)
}

// RemoveTicket removes a ticket. It returns an error report if the ticket does not exist.
func (b *Booth) RemoveTicket(name string) report.List {
	if !slices.Contains(b.Tickets(), name) {
		return report.List{report.NewError("BOOTH_TICKET_DOES_NOT_EXIST",
			fmt.Sprintf("booth ticket name '%s' does not exist", name))}
	}
	b.items = slices.DeleteFunc(b.items, func(i BoothItem) bool { return i.Name == "ticket" && i.Value == name })
	return nil
}

// Tickets returns the ticket names in file order.
func (b *Booth) Tickets() []string {
	var names []string
	for _, i := range b.items {
		if i.Name == "ticket" {
			names = append(names, i.Value)
		}
	}
	return names
}
