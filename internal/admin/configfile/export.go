package configfile

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/cib/upgrade"
)

// Export returns the configuration of doc as YAML. Each secret is replaced by a reference to an environment variable.
// private may be nil.
func Export(doc *cib.Document, private redact.PrivateParameters) ([]byte, error) {
	x := export(doc, redact.FromCIB(doc, private))
	if x.err != nil {
		return nil, x.err
	}
	for _, primitive := range x.withoutOperations {
		add(primitive, operations.key, &yaml.Node{Kind: yaml.SequenceNode}) // declines the agent's default operations
	}
	for i := 1; i < len(x.root.Content); i += 2 {
		chooseStyle(x.root.Content[i], x.root.Content[i-1].Value == "nodes", len(x.root.Content[i-1].Value), 1)
	}
	restore := protectEmoji(x.root)
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := encoder.Encode(x.root); err != nil {
		return nil, fmt.Errorf("encode YAML: %w", err)
	}
	return []byte(restore.Replace(out.String())), nil
}

// Secrets returns the value of each environment variable that is referenced in the output of Export.
func Secrets(doc *cib.Document, private redact.PrivateParameters) map[string]string {
	values := map[string]string{}
	for reference, value := range export(doc, redact.FromCIB(doc, private)).hidden {
		values[reference.Content[1].Value] = value
	}
	return values
}

// exporter converts a CIB to a tree of YAML nodes.
type exporter struct {
	root    *yaml.Node
	secrets *redact.Secrets
	// referenced holds the IDs that other elements refer to. The export omits other IDs, unless they serve as the
	// element's name.
	referenced map[string]bool
	// usesClusterName is true if a rule depends on the cluster's name.
	usesClusterName bool
	// hidden maps each secret reference in the output to the secret's value.
	hidden    map[*yaml.Node]string
	variables map[string]bool
	// withoutOperations holds the mappings of the primitives that have an agent but no operations.
	withoutOperations []*yaml.Node
	err               error
}

var idPattern = lazyregexp.Of(`[^\s'"\[\]=@/]+`)

func export(doc *cib.Document, secrets *redact.Secrets) *exporter {
	x := &exporter{secrets: secrets, referenced: map[string]bool{}, hidden: map[*yaml.Node]string{}, variables: map[string]bool{}}
	config := upgrade.Readable(doc).Copy().Configuration()
	walk(config, func(e *cib.Element) {
		spellOutImplied(e)
		for _, a := range e.Attr {
			switch {
			case a.Key == "id-ref" || a.Key == "reference" || a.Key == "id" && e.Tag == "obj_ref":
				x.referenced[a.Value] = true
			case a.Key == "xpath":
				for _, word := range idPattern().FindAllString(a.Value, -1) {
					x.referenced[word] = true
				}
			case a.Value == "#cluster-name" || a.Value == "#site-name":
				x.usesClusterName = true
			}
		}
	})
	x.omitUnneeded(config)
	x.root = x.element(config, false)
	return x
}

// omitUnneeded removes the parts that are not exported from config, which must be a copy. These are empty attribute
// sets, temporary state, and the properties that the cluster maintains unless they affect placement.
func (x *exporter) omitUnneeded(config *cib.Element) {
	walk(config, func(e *cib.Element) {
		if isTemporary(e) {
			e.Parent().RemoveChild(e)
		}
		if e.Parent() == nil || !isMaintainedPair(e) {
			return
		}
		name := attr(e, "name")
		if !(name == "cluster-name" && x.usesClusterName || name == "have-watchdog" && attr(e, "value") != "false") {
			e.Parent().RemoveChild(e)
		}
	})
	walk(config, func(e *cib.Element) {
		if isEmptySet(e) && !x.referenced[cib.ID(e)] {
			e.Parent().RemoveChild(e)
		}
	})
}

func isSet(e *cib.Element) bool {
	return cib.IsTag(e, cib.PropertySet, "instance_attributes", "meta_attributes", "utilization")
}

func isEmptySet(e *cib.Element) bool {
	return isSet(e) && len(e.ChildElements()) == 0 && e.SelectAttr("id-ref") == nil
}

// element returns the YAML mapping for e. named is true if the mapping is stored under the name of e.
func (x *exporter) element(e *cib.Element, named bool) *yaml.Node {
	m := &yaml.Node{Kind: yaml.MappingNode}
	when, isText := "", false
	if e.Tag == "rule" && x.isAnonymous(e.ChildElements()...) {
		when, isText = ruleText(e)
		isText = isText && !x.containsSecret(e)
	}
	if hasAgent(e.Tag) && e.SelectAttr("class") != nil {
		add(m, keyAgent, scalar(agentText(e)))
	}
	keys := attributeKeys(e.Tag, named)
	for _, key := range keys {
		if e.SelectAttr(key) != nil && !x.isImplied(e, key) && !(isText && key == syntax.RuleNameBoolean) {
			add(m, key, x.value(e, key))
		}
	}
	if isText {
		add(m, keyWhen, scalar(when))
		return m
	}
	exported := map[*cib.Element]bool{}
	for _, f := range vocabulary[e.Tag] {
		list := slices.DeleteFunc(f.elements(e), func(child *cib.Element) bool { return exported[child] })
		if len(list) == 0 || f.form == formPairs && !x.arePlainPairs(list) {
			continue
		}
		for _, child := range list {
			exported[child] = true
		}
		add(m, f.key, x.field(f, list))
	}
	if e.Tag == "primitive" && e.SelectAttr("class") != nil && len(operations.elements(e)) == 0 {
		x.withoutOperations = append(x.withoutOperations, m)
	}
	x.checkComplete(e, exported)
	return m
}

// checkComplete records an error if e has a child that the vocabulary cannot express.
func (x *exporter) checkComplete(e *cib.Element, exported map[*cib.Element]bool) {
	for _, child := range e.ChildElements() {
		isWrapper := slices.ContainsFunc(vocabulary[e.Tag], func(f field) bool { return f.wrapper == child.Tag })
		if !exported[child] && !isWrapper && child.Tag != unconfirmed.Tag && x.err == nil {
			x.err = fmt.Errorf("cannot export <%s> in <%s id=%q>. Run 'pcs cluster verify' to check the configuration",
				child.Tag, e.Tag, cib.ID(e))
		}
	}
}

// elements returns the children of parent that belong to the field.
func (f field) elements(parent *cib.Element) []*cib.Element {
	if f.wrapper != "" {
		if parent = parent.SelectElement(f.wrapper); parent == nil {
			return nil
		}
		if ref := attr(parent, "id-ref"); ref != "" {
			return sharedOperations(parent, ref)
		}
	}
	return slices.DeleteFunc(parent.ChildElements(), func(e *cib.Element) bool { return !slices.Contains(f.tags, e.Tag) })
}

// sharedOperations returns the children of the <operations> element that reference refers to. The file repeats shared
// operations for each resource.
func sharedOperations(reference *cib.Element, id string) (list []*cib.Element) {
	root := reference
	for root.Tag != "configuration" {
		root = root.Parent()
	}
	walk(root, func(e *cib.Element) {
		if e.Tag == "operations" && cib.ID(e) == id {
			list = e.ChildElements()
		}
	})
	return list
}

// isImplied reports whether the file omits an attribute of e, because Parse or Merge supplies it.
func (x *exporter) isImplied(e *cib.Element, key string) bool {
	switch key {
	case "id":
		// An item that is identified by a secret needs its ID, because the file does not show the secret.
		isSecret := func(name string) bool { return x.secrets.Holds(e, name) }
		return !cib.IsTag(e, "node", "resource_set") && !isSet(e) && !x.referenced[cib.ID(e)] &&
			!slices.ContainsFunc(identifyingAttributes[e.Tag], isSecret)
	case "provider":
		return hasAgent(e.Tag) && attr(e, "class") == "ocf"
	case "interval":
		return e.Tag == "op" && attr(e, "name") != "monitor" && attr(e, key) == metadata.DefaultInterval(attr(e, "name"))
	}
	return false
}

func (x *exporter) field(f field, list []*cib.Element) *yaml.Node {
	switch {
	case f.form == formOne:
		return x.element(list[0], false)
	case f.form == formPairs:
		return x.pairs(list)
	case f.form == formSets && len(list) == 1 && x.isPlainSet(list[0]):
		return x.pairs(list[0].ChildElements())
	case f.form == formNamed:
		m := &yaml.Node{Kind: yaml.MappingNode}
		for _, e := range list {
			body := x.element(e, true)
			if len(f.tags) > 1 && e.Tag != "primitive" {
				body.Content = slices.Insert(body.Content, 0, scalar(keyType), scalar(typeName(e.Tag)))
			}
			add(m, attr(e, nameAttribute(e.Tag)), body)
		}
		return m
	}
	sequence := &yaml.Node{Kind: yaml.SequenceNode}
	for _, e := range list {
		if f.form == formIDs {
			sequence.Content = append(sequence.Content, scalar(cib.ID(e)))
		} else {
			sequence.Content = append(sequence.Content, x.element(e, false))
		}
	}
	return sequence
}

func (x *exporter) pairs(list []*cib.Element) *yaml.Node {
	m := &yaml.Node{Kind: yaml.MappingNode}
	for _, pair := range list {
		add(m, attr(pair, "name"), x.value(pair, "value"))
	}
	return m
}

// isAnonymous reports whether nothing refers to the elements or to their descendants.
func (x *exporter) isAnonymous(list ...*cib.Element) bool {
	return !slices.ContainsFunc(list, func(e *cib.Element) bool { return x.referenced[cib.ID(e)] || !x.isAnonymous(e.ChildElements()...) })
}

// containsSecret reports whether an attribute of e or of a descendant is secret.
func (x *exporter) containsSecret(e *cib.Element) bool {
	for _, a := range e.Attr {
		if x.secrets.Holds(e, a.Key) {
			return true
		}
	}
	return slices.ContainsFunc(e.ChildElements(), x.containsSecret)
}

func (x *exporter) isPlainSet(set *cib.Element) bool {
	return len(set.Attr) == 1 && x.isAnonymous(set) && len(set.ChildElements()) > 0 && x.arePlainPairs(set.ChildElements()) &&
		(set.Tag != cib.PropertySet || cib.ID(set) == cib.PropertySetID)
}

// arePlainPairs reports whether the elements can be written as a simple name-value mapping without losing information.
func (x *exporter) arePlainPairs(list []*cib.Element) bool {
	names := map[string]bool{}
	for _, e := range list {
		name := attr(e, "name")
		if e.Tag != "nvpair" || name == "" || names[name] || e.SelectAttr("value") == nil || x.referenced[cib.ID(e)] {
			return false
		}
		names[name] = true
	}
	return true
}

// value returns an attribute of e, or a reference to an environment variable if the attribute contains a secret.
func (x *exporter) value(e *cib.Element, key string) *yaml.Node {
	text := attr(e, key)
	if !x.secrets.Holds(e, key) {
		return scalar(text)
	}
	reference := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	add(reference, keyEnv, scalar(x.newVariable(e, key)))
	x.hidden[reference] = text
	return reference
}

var nonAlphanumeric = lazyregexp.Of(`[^A-Z0-9]+`)

// variableName returns the preferred name of the environment variable that holds a secret attribute of e.
func variableName(e *cib.Element, key string) string {
	owner := e
	if e.Tag == "nvpair" {
		owner, key = e.Parent().Parent(), attr(e, "name")
	}
	return nonAlphanumeric().ReplaceAllString(strings.ToUpper("secret_"+owner.SelectAttrValue("id", owner.Tag)+"_"+key), "_")
}

// newVariable returns a unique name for the environment variable that holds a secret attribute of e.
func (x *exporter) newVariable(e *cib.Element, key string) string {
	base := variableName(e, key)
	name := base
	for n := 2; x.variables[name]; n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	x.variables[name] = true
	return name
}

func agentText(e *cib.Element) string {
	if attr(e, "class") == "ocf" {
		return "ocf:" + attr(e, "provider") + ":" + attr(e, "type")
	}
	return attr(e, "class") + ":" + attr(e, "type")
}
