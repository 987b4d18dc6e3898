package cib

// ConfigurationChanged reports whether the configuration differs between two CIBs.
func ConfigurationChanged(old, new *Document) bool {
	config, _ := changedSections(old, new)
	return config
}

// changedSections reports whether the configuration and the status differ between two CIBs.
func changedSections(old, new *Document) (config, status bool) {
	config, status = changedRootAttrs(old, new)
	config = config || !SameTree(old.Root().SelectElement("configuration"), new.Root().SelectElement("configuration"))
	status = status || !SameTree(old.Root().SelectElement("status"), new.Root().SelectElement("status"))
	return config, status
}

// changedRootAttrs is like changedSections, but compares only the attributes of <cib>.
func changedRootAttrs(old, new *Document) (config, status bool) {
	for _, a := range append(append([]Attr{}, old.Root().Attr...), new.Root().Attr...) {
		if old.Root().SelectAttrValue(a.Key, "") == new.Root().SelectAttrValue(a.Key, "") {
			continue
		}
		switch a.Key {
		case "have-quorum", "dc-uuid", "no-quorum-panic":
			status = true
		default:
			config = config || !runtimeAttrs[a.Key]
		}
	}
	return config, status
}

// SameTree reports whether two elements and their descendants are equal. The order of children matters, but the order
// of attributes does not.
func SameTree(a, b *Element) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	if a.FullTag() != b.FullTag() || len(a.Attr) != len(b.Attr) || len(a.Child) != len(b.Child) {
		return false
	}
	if !sameAttrs(a, b) {
		return false
	}
	for i := range a.Child {
		if a.Child[i] != b.Child[i] && !sameToken(a.Child[i], b.Child[i]) {
			return false
		}
	}
	return true
}
