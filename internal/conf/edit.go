package conf

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
)

// Names of the options that users can set, as written on the pcs command line. Most knet link options have a prefix in
// the file; see linkFileNames.
var (
	totemNames = []string{"block_unlisted_ips", "consensus", "downcheck", "fail_recv_const",
		"heartbeat_failures_allowed", "hold", "join", "max_messages", "max_network_delay", "merge",
		"miss_count_const", "send_join", "seqno_unchanged_const", "token", "token_coefficient",
		"token_retransmit", "token_retransmits_before_loss_const", "window_size"}
	cryptoNames        = []string{"cipher", "hash", "model"}
	compressionNames   = []string{"level", "model", "threshold"}
	knetTransportNames = []string{"ip_version", "knet_pmtud_interval", "link_mode"}
	udpTransportNames  = []string{"ip_version", "netmtu"}
	quorumNames        = []string{"auto_tie_breaker", "last_man_standing", "last_man_standing_window", "wait_for_all"}
	knetLinkNames      = []string{"link_priority", "linknumber", "mcastport", "ping_interval",
		"ping_precision", "ping_timeout", "pong_count", "transport"}
	udpLinkNames = []string{"bindnetaddr", "broadcast", "mcastaddr", "mcastport", "ttl"}
)

// linkFileNames maps a knet link option to its name in corosync.conf.
var linkFileNames = map[string]string{"linknumber": "linknumber", "mcastport": "mcastport",
	"link_priority": "knet_link_priority", "ping_interval": "knet_ping_interval",
	"ping_precision": "knet_ping_precision", "ping_timeout": "knet_ping_timeout",
	"pong_count": "knet_pong_count", "transport": "knet_transport"}

func linkOptionForUsers(fileName string, knet bool) (string, bool) {
	if !knet {
		return fileName, slices.Contains(udpLinkNames, fileName)
	}
	for user, file := range linkFileNames {
		if file == fileName {
			return user, true
		}
	}
	return "", false
}

// NewNode describes a node to add to corosync.conf.
type NewNode struct {
	Name  string
	Addrs []string // one for each link
}

// Setup holds the corosync.conf settings that `pcs cluster setup` accepts.
type Setup struct {
	Name        string
	Nodes       []NewNode
	Transport   string // "" means knet
	TransportOp map[string]string
	Links       []map[string]string
	Compression map[string]string
	Crypto      map[string]string
	Totem       map[string]string
	Quorum      map[string]string
	UUID        string // "" omits cluster_uuid
	LogFile     string // "" means Debian's path
}

// withDefaults applies the pcs defaults: the knet transport, and encryption if knet is used without crypto options.
func (s Setup) withDefaults() Setup {
	if s.Transport == "" {
		s.Transport = "knet"
	}
	if s.Transport == "knet" && len(s.Crypto) == 0 {
		s.Crypto = map[string]string{"cipher": "aes256", "hash": "sha256"}
	}
	return s
}

// Create returns the corosync.conf of a new cluster. The setup must have passed Validate.
func (s Setup) Create() *Corosync {
	s = s.withDefaults()
	c := &Corosync{root: &Section{}}
	totem := c.root.Child("totem")
	totem.Add("version", "2")
	totem.Add("cluster_name", s.Name)
	totem.Add("transport", s.Transport)
	list := c.root.Child("nodelist")
	for i, n := range s.Nodes {
		addNode(list, n, i+1, allLinks)
	}
	c.root.Child("quorum").Add("provider", "corosync_votequorum")
	logging := c.root.Child("logging")
	for _, a := range []Attr{{"to_logfile", "yes"}, {"logfile", cmp.Or(s.LogFile, "/var/log/corosync/corosync.log")},
		{"to_syslog", "yes"}, {"timestamp", "on"}} {
		logging.Add(a.Name, a.Value)
	}
	c.SetTotemOptions(s.Totem)
	c.SetQuorumOptions(s.Quorum)
	c.createLinks(s.Links)
	c.SetTransportOptions(s.TransportOp, s.Compression, s.Crypto)
	if s.UUID != "" {
		c.SetUUID(s.UUID)
	}
	return c
}

var allLinks = []int{0, 1, 2, 3, 4, 5, 6, 7}

func addNode(list *Section, n NewNode, id int, links []int) {
	s := list.Child("node")
	for i, a := range n.Addrs {
		if i < len(links) {
			s.Add(fmt.Sprintf("ring%d_addr", links[i]), a)
		}
	}
	s.Add("name", n.Name)
	s.Add("nodeid", strconv.Itoa(id))
}

// AddNodes adds nodes and assigns them the lowest unused IDs.
func (c *Corosync) AddNodes(nodes []NewNode) {
	used := map[uint32]bool{}
	var links []int
	for i, n := range c.Nodes() {
		used[n.ID] = true
		for _, a := range n.Addrs {
			if i == 0 {
				links = append(links, a.Link)
			}
		}
	}
	lists := c.root.ensure("nodelist")
	id := 1
	for _, n := range nodes {
		for used[uint32(id)] {
			id++
		}
		used[uint32(id)] = true
		addNode(lists[len(lists)-1], n, id, links)
	}
	c.updateTwoNode()
}

// RemoveNodes removes the named nodes from the nodelist.
func (c *Corosync) RemoveNodes(names []string) {
	for _, list := range c.root.All("nodelist") {
		for _, s := range list.All("node") {
			if name, _ := s.Get("name"); slices.Contains(names, name) {
				list.remove(s)
			}
		}
	}
	c.root.prune()
	c.updateTwoNode()
}

// updateTwoNode sets quorum.two_node if the cluster has two nodes and neither a quorum device nor auto_tie_breaker.
// Otherwise it removes the option.
func (c *Corosync) updateTwoNode() {
	value := ""
	if len(c.nodeSections()) == 2 && c.optionOr("quorum", "auto_tie_breaker", "0") != "1" && c.Device() == nil {
		value = "1"
	}
	setOptions(c.root.ensure("quorum"), "two_node", value)
}

// SetTotemOptions sets totem options. An empty value removes the option.
func (c *Corosync) SetTotemOptions(options map[string]string) {
	setAll(c.root.ensure("totem"), "", options)
	c.root.prune()
}

// SetQuorumOptions sets quorum options. An empty value removes the option.
func (c *Corosync) SetQuorumOptions(options map[string]string) {
	setAll(c.root.ensure("quorum"), "", options)
	c.updateTwoNode()
	c.root.prune()
}

// SetTransportOptions sets options of the current transport. An empty value removes the option.
func (c *Corosync) SetTransportOptions(transport, compression, crypto map[string]string) {
	totem := c.root.ensure("totem")
	setAll(totem, "", transport)
	if c.Transport() == "knet" {
		setAll(totem, "knet_compression_", compression)
		setAll(totem, "crypto_", crypto)
	}
	c.root.prune()
}

func setAll(sections []*Section, prefix string, options map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(options)) {
		setOptions(sections, prefix+name, options[name])
	}
}

// setOptions sets an option in the last of sections and removes it from the others. An empty value removes it from all
// of them.
func setOptions(sections []*Section, name, value string) {
	for _, s := range sections[:len(sections)-1] {
		s.Unset(name)
	}
	last := sections[len(sections)-1]
	if value == "" {
		last.Unset(name)
		return
	}
	last.Set(name, value)
}

// createLinks adds the interface sections for links. A link without a number gets the lowest unused one.
func (c *Corosync) createLinks(links []map[string]string) {
	byNumber := map[int]map[string]string{}
	var others []map[string]string
	for _, l := range links {
		if n, err := strconv.Atoi(l["linknumber"]); err == nil {
			byNumber[n] = l
		} else {
			others = append(others, l)
		}
	}
	for _, l := range others {
		byNumber[lowestFree(slices.Collect(maps.Keys(byNumber)))] = l
	}
	for _, n := range slices.Sorted(maps.Keys(byNumber)) {
		c.addInterface(n, byNumber[n])
	}
}

func lowestFree(used []int) int {
	for _, n := range allLinks {
		if !slices.Contains(used, n) {
			return n
		}
	}
	return 0
}

// addInterface adds an interface section, unless options contains nothing but the link number.
func (c *Corosync) addInterface(number int, options map[string]string) {
	if len(options) == 0 || len(options) == 1 && options["linknumber"] != "" {
		return
	}
	file := c.fileOptions(options)
	file["linknumber"] = strconv.Itoa(number)
	totem := c.root.ensure("totem")
	s := totem[len(totem)-1].Child("interface")
	for _, name := range slices.Sorted(maps.Keys(file)) {
		if file[name] != "" {
			s.Add(name, file[name])
		}
	}
}

// fileOptions converts link options from their command-line form to their form in corosync.conf.
func (c *Corosync) fileOptions(options map[string]string) map[string]string {
	file := map[string]string{}
	for name, value := range options {
		switch {
		case name == "linknumber":
		case name == "broadcast": // corosync.conf accepts only "yes"
			file[name] = map[bool]string{true: "yes"}[value == "1"]
		case c.Transport() == "knet":
			file[linkFileNames[name]] = value
		default:
			file[name] = value
		}
	}
	return file
}

// KeySize is the size of the Corosync and Pacemaker authkeys in bytes.
const KeySize = 256

// NewKey reads a key of KeySize bytes from random.
func NewKey(random io.Reader) ([]byte, error) {
	key := make([]byte, KeySize)
	if _, err := io.ReadFull(random, key); err != nil {
		return nil, fmt.Errorf("read random bytes for key: %w", err)
	}
	return key, nil
}

// NewUUID generates a cluster_uuid, which is a version 4 UUID written as 32 hexadecimal digits.
func NewUUID(random io.Reader) (string, error) {
	var b [16]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", fmt.Errorf("read random bytes for cluster UUID: %w", err)
	}
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return hex.EncodeToString(b[:]), nil
}

// MinKey and MaxKey are the limits that libknet imposes on the size of a cluster key, in bytes.
const MinKey, MaxKey = 128, 4096
