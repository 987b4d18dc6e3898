package conf

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Text returns the output of `pcs cluster config show`.
func (c *Corosync) Text() string {
	lines := []string{"Cluster Name: " + c.ClusterName()}
	if uuid, _ := c.UUID(); uuid != "" {
		lines = append(lines, "Cluster UUID: "+uuid)
	}
	lines = append(lines, "Transport: "+c.Transport(), "Nodes:")
	nodes := c.Nodes()
	slices.SortStableFunc(nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	for _, n := range nodes {
		lines = append(lines, "  "+n.Name+":")
		for _, a := range n.Addrs {
			lines = append(lines, fmt.Sprintf("    Link %d address: %s", a.Link, a.Addr))
		}
		lines = append(lines, fmt.Sprintf("    nodeid: %d", n.ID))
	}
	links := c.LinkOptions()
	if len(links) > 0 {
		lines = append(lines, "Links:")
	}
	for _, n := range slices.Sorted(maps.Keys(links)) {
		lines = append(lines, indent(titled(fmt.Sprintf("Link %d", n), links[n]))...)
	}
	lines = append(lines, titled("Transport Options", c.TransportOptions())...)
	lines = append(lines, titled("Compression Options", c.CompressionOptions())...)
	lines = append(lines, titled("Crypto Options", c.CryptoOptions())...)
	lines = append(lines, titled("Totem Options", c.TotemOptions())...)
	lines = append(lines, titled("Quorum Options", c.QuorumOptions())...)
	if d := c.Device(); d != nil {
		lines = append(lines, "Quorum Device: "+d.Model)
		lines = append(lines, indent(titled("Options", d.Options))...)
		lines = append(lines, indent(titled("Model Options", d.ModelOpts))...)
		lines = append(lines, indent(titled("Heuristics", d.Heuristic))...)
	}
	return strings.Join(lines, "\n") + "\n"
}

// QuorumText returns the output of `pcs quorum config`, which is empty if no options are set.
func (c *Corosync) QuorumText() string {
	d := c.Device()
	lines := titled("Options", c.QuorumOptions())
	if d != nil {
		lines = append(lines, "Device:")
		lines = append(lines, indent(pairs(d.Options, ": "))...)
		lines = append(lines, "  Model: "+d.Model)
		lines = append(lines, indent(indent(pairs(d.ModelOpts, ": ")))...)
		if len(d.Heuristic) > 0 {
			lines = append(lines, "  Heuristics:")
			lines = append(lines, indent(indent(pairs(d.Heuristic, ": ")))...)
		}
	}
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\n"
}

func titled(title string, options map[string]string) []string {
	if len(options) == 0 {
		return nil
	}
	return append([]string{title + ":"}, indent(pairs(options, ": "))...)
}

func pairs(options map[string]string, between string) []string {
	var lines []string
	for _, k := range slices.Sorted(maps.Keys(options)) {
		lines = append(lines, k+between+options[k])
	}
	return lines
}

func indent(lines []string) []string {
	out := make([]string, len(lines))
	for i, l := range lines {
		out[i] = "  " + l
	}
	return out
}

// Command returns the command that would create the configuration. quote must shell-quote a single argument.
func (c *Corosync) Command(quote func(string) string) string {
	hasDash := false
	arg := func(value string) string {
		hasDash = hasDash || strings.HasPrefix(value, "-")
		return quote(value)
	}
	section := func(keyword string, options map[string]string) []string {
		if len(options) == 0 {
			return nil
		}
		return indent(append([]string{keyword}, indent(mapArgs(pairs(options, "="), arg))...))
	}
	lines := []string{arg(c.ClusterName())}
	nodes := c.Nodes()
	slices.SortStableFunc(nodes, func(a, b Node) int { return strings.Compare(strconv.Itoa(int(a.ID)), strconv.Itoa(int(b.ID))) })
	for _, n := range nodes {
		args := []string{arg(n.Name)}
		for _, a := range n.Addrs {
			args = append(args, arg("addr="+a.Addr))
		}
		lines = append(lines, "  "+strings.Join(args, " "))
	}
	transport := []string{"transport", arg(c.Transport())}
	transport = append(transport, indent(indent(mapArgs(pairs(c.TransportOptions(), "="), arg)))...)
	links := c.LinkOptions()
	for _, n := range slices.Sorted(maps.Keys(links)) {
		transport = append(transport, section("link", links[n])...)
	}
	transport = slices.Concat(transport, section("compression", c.CompressionOptions()), section("crypto", c.CryptoOptions()))
	lines = slices.Concat(lines, indent(transport), section("totem", c.TotemOptions()), section("quorum", c.QuorumOptions()))
	command := "pcs cluster setup "
	switch uuid, _ := c.UUID(); {
	case hasDash && uuid == "":
		command += "--no-cluster-uuid -- "
	case hasDash:
		command += "-- "
	case uuid == "":
		lines = append(lines, "  --no-cluster-uuid")
	}
	return command + strings.Join(lines, " \\\n") + "\n"
}

// mapArgs replaces each element of args in place with the result of change.
func mapArgs(args []string, change func(string) string) []string {
	for i, value := range args {
		args[i] = change(value)
	}
	return args
}

// JSON returns the configuration as one line of JSON, with the same keys and key order as pcs.
func (c *Corosync) JSON() string {
	var nodes []string
	for _, n := range c.Nodes() {
		var addrs []string
		for _, a := range n.Addrs {
			addrs = append(addrs, jsonObject("addr", jsonString(a.Addr), "link", jsonString(strconv.Itoa(a.Link)), "type", jsonString(familyName(a.Addr))))
		}
		nodes = append(nodes, jsonObject("name", jsonString(n.Name), "nodeid", jsonString(strconv.FormatUint(uint64(n.ID), 10)), "addrs", jsonArray(addrs)))
	}
	uuid := "null"
	if u, ok := c.UUID(); ok {
		uuid = jsonString(u)
	}
	return jsonObject("cluster_name", jsonString(c.ClusterName()), "cluster_uuid", uuid,
		"transport", jsonString(strings.ToUpper(c.Transport())),
		"totem_options", jsonOptions(c.orderedOptions("totem", "", totemNames)),
		"transport_options", jsonOptions(c.orderedOptions("totem", "", c.transportNames())),
		"compression_options", jsonOptions(c.orderedOptions("totem", "knet_compression_", compressionNames)),
		"crypto_options", jsonOptions(c.orderedOptions("totem", "crypto_", cryptoNames)),
		"nodes", jsonArray(nodes), "links_options", c.linksJSON(),
		"quorum_options", jsonOptions(c.orderedOptions("quorum", "", quorumNames)),
		"quorum_device", c.deviceJSON()) + "\n"
}

// linksJSON returns the links and their options in file order.
func (c *Corosync) linksJSON() string {
	var numbers []int
	names := map[int][]string{}
	for _, s := range c.root.All("totem", "interface") {
		number, _ := s.Get("linknumber")
		n, _ := strconv.Atoi(number)
		if !slices.Contains(numbers, n) {
			numbers = append(numbers, n)
		}
		for _, a := range s.Attrs {
			if name, ok := linkOptionForUsers(a.Name, c.Transport() == "knet"); ok {
				names[n] = append(names[n], name)
			}
		}
	}
	links := c.LinkOptions()
	var flat []string
	for _, n := range numbers {
		flat = append(flat, strconv.Itoa(n), jsonOptions(inOrder(links[n], append(names[n], "linknumber"))))
	}
	return jsonObject(flat...)
}

// deviceJSON returns the quorum device and its options in file order, or null.
func (c *Corosync) deviceJSON() string {
	d := c.Device()
	if d == nil {
		return "null"
	}
	options := func(values map[string]string, subsection ...string) string {
		var names []string
		for _, s := range c.root.All("quorum", append([]string{"device"}, subsection...)...) {
			for _, a := range s.Attrs {
				names = append(names, a.Name)
			}
		}
		return jsonOptions(inOrder(values, names))
	}
	return jsonObject("model", jsonString(d.Model), "model_options", options(d.ModelOpts, d.Model),
		"generic_options", options(d.Options), "heuristics_options", options(d.Heuristic, "heuristics"))
}

// inOrder returns the options that names lists, each at its first position in names.
func inOrder(options map[string]string, names []string) []Attr {
	var attrs []Attr
	for i, name := range names {
		if value, ok := options[name]; ok && slices.Index(names, name) == i {
			attrs = append(attrs, Attr{name, value})
		}
	}
	return attrs
}

func familyName(addr string) string {
	switch classify(addr, func(string) bool { return true }) {
	case ipv4:
		return "IPv4"
	case ipv6:
		return "IPv6"
	}
	return "FQDN"
}

// jsonString encodes a JSON string with non-ASCII characters escaped, as Python does.
func jsonString(s string) string {
	raw, _ := json.Marshal(s) // a string always marshals
	var b strings.Builder
	for _, r := range string(raw) {
		switch {
		case r > 0xffff:
			r -= 0x10000
			fmt.Fprintf(&b, `\u%04x\u%04x`, 0xd800+(r>>10), 0xdc00+(r&0x3ff))
		case r > 0x7e:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// jsonObject builds a JSON object from alternating names and encoded values.
func jsonObject(pairs ...string) string {
	var parts []string
	for i := 0; i+1 < len(pairs); i += 2 {
		parts = append(parts, jsonString(pairs[i])+": "+pairs[i+1])
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func jsonArray(values []string) string { return "[" + strings.Join(values, ", ") + "]" }

func jsonOptions(attrs []Attr) string {
	var flat []string
	for _, a := range attrs {
		flat = append(flat, a.Name, jsonString(a.Value))
	}
	return jsonObject(flat...)
}

func sortedAttrs(m map[string]string) []Attr {
	var attrs []Attr
	for _, k := range slices.Sorted(maps.Keys(m)) {
		attrs = append(attrs, Attr{k, m[k]})
	}
	return attrs
}
