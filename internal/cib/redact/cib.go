package redact

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// PrivateParameters returns the names of the parameters that the metadata of an agent marks as private.
type PrivateParameters func(class, provider, agentType string) []string

// FromCIB returns the secrets of a CIB. doc and private may be nil.
func FromCIB(doc *cib.Document, private PrivateParameters) *Secrets {
	s := &Secrets{doc: doc}
	if doc != nil {
		s.LearnCIB(doc.Root(), private)
	}
	return s
}

// LearnCIB adds the secrets of an element and its descendants. private may be nil.
func (s *Secrets) LearnCIB(e *cib.Element, private PrivateParameters) {
	w := cibWalker{secrets: s, private: private, names: map[[3]string][]string{}}
	w.walk(e, nil)
}

type cibWalker struct {
	secrets   *Secrets
	private   PrivateParameters
	names     map[[3]string][]string  // cached results of private, by agent
	templates map[string]*cib.Element // by ID
}

// walk visits e. privateNames are the private parameters of the resource that e belongs to.
func (w *cibWalker) walk(e *cib.Element, privateNames []string) {
	s := w.secrets
	switch e.Tag {
	case "lrm": // the operation history is large and holds no parameters
		return
	case "resources":
		w.templates = map[string]*cib.Element{}
		for _, t := range e.SelectElements("template") {
			w.templates[cib.ID(t)] = t
		}
	case "node":
		s.AddIdentifier(e.SelectAttrValue("uname", ""))
	case "acl_target", "acl_group":
		s.AddIdentifier(e.SelectAttrValue("name", ""))
	case "rsc_ticket":
		s.AddIdentifier(e.SelectAttrValue("ticket", ""))
	case "primitive", "template":
		privateNames = w.privateNames(e)
	case "recipient":
		s.LearnRecipient(e.SelectAttrValue("value", ""))
	case "expression":
		s.learnExpression(e)
	}
	if cib.IsTag(e, "nvpair", "op", "instance_attributes", "meta_attributes") {
		s.minorIDs, s.search = insert(s.minorIDs, cib.ID(e)), nil
	} else {
		s.AddIdentifier(cib.ID(e))
	}
	for _, a := range e.Attr {
		switch name, isData := dataName(e, a.Key); {
		case !isData:
		case e.Tag == "nvpair" && slices.Contains(privateNames, name):
			s.AddPrivate(name, a.Value)
		default:
			s.LearnParameter(name, a.Value)
		}
	}
	for _, t := range e.Child {
		if child, ok := t.(*cib.Element); ok {
			w.walk(child, privateNames)
		}
	}
}

// learnExpression adds the text form of a rule expression that compares a node attribute with a secret.
func (s *Secrets) learnExpression(e *cib.Element) {
	name, value := e.SelectAttrValue("attribute", ""), e.SelectAttrValue("value", "")
	if value == "" || !isSecretParameter(name, value) {
		return
	}
	prefix := strings.Join(strings.Fields(name+" "+e.SelectAttrValue("operation", "")+" "+e.SelectAttrValue("type", "")), " ") + " "
	s.addQuotable(prefix+value, prefix+Mark)
	s.addQuotable(prefix+`"`+value+`"`, prefix+Mark)
}

func (w *cibWalker) privateNames(e *cib.Element) []string {
	if w.private == nil {
		return nil
	}
	if t := w.templates[e.SelectAttrValue("template", "")]; t != nil {
		e = t
	}
	agent := [3]string{e.SelectAttrValue("class", ""), e.SelectAttrValue("provider", ""), e.SelectAttrValue("type", "")}
	names, known := w.names[agent]
	if !known {
		names = w.private(agent[0], agent[1], agent[2])
		w.names[agent] = names
	}
	return names
}

// AddIdentifier registers a name or an ID. A secret that is a substring of an
// identifier is masked only where it appears with its parameter name.
func (s *Secrets) AddIdentifier(id string) {
	if !s.identifiers[id] {
		s.identifiers, s.search = insert(s.identifiers, id), nil
	}
}

// structuralAttributes identify or refer to elements. They never hold a secret, and masking them would break the
// references.
var structuralAttributes = []string{"id", "id-ref", "name", "class", "provider", "type", "template", "uname", "node",
	"rsc", "with-rsc", "first", "then", "score", "role", "interval", "timeout", "attribute", "operation"}

// dataName returns the name that determines whether an XML attribute is secret. isData is false for the
// structuralAttributes.
func dataName(e *cib.Element, key string) (name string, isData bool) {
	switch {
	case key == "value" && e.Tag == "nvpair":
		return e.SelectAttrValue("name", ""), true
	case e.Tag == "lrm_rsc_op" || e.Tag == cib.RecoveredTag:
		return key, key == "exit-reason"
	case key == "value" && e.Tag == "expression":
		return e.SelectAttrValue("attribute", ""), true
	}
	return key, !slices.Contains(structuralAttributes, key)
}

// Attribute returns the value of an XML attribute of e with its secrets masked.
func (s *Secrets) Attribute(e *cib.Element, key string) string {
	value := e.SelectAttrValue(key, "")
	name, isData := dataName(e, key)
	switch {
	case !isData:
		return value
	case e.Tag == "recipient" && key == "value":
		return s.Recipient(value)
	case isQuotation(key):
		return s.Text(value)
	}
	return s.Value(name, value)
}

// isQuotation reports whether an XML attribute holds the words of an agent or a user: an exit reason, the output of a
// failed operation, or the reason of an override or a fencing failure.
func isQuotation(key string) bool { return key == "exit-reason" || key == "text" || key == "reason" }

// Holds reports whether an XML attribute of e is a secret by its own name or syntax, or contains a distinctive secret of
// another attribute. Unlike Attribute, it reads a description as prose.
func (s *Secrets) Holds(e *cib.Element, key string) bool {
	value := e.SelectAttrValue(key, "")
	name, isData := dataName(e, key)
	if !isData || value == "" || value == StashedValue {
		return false
	}
	if _, path := cutWebhook(value); e.Tag == "recipient" && key == "value" && path != "" {
		return true
	}
	mode := inValue
	if key == "description" {
		mode = inSentence
	}
	return s.IsSecret(name, value) || len(s.scan(value, mode)) > 0 || s.maskDistinctive(value) != value
}

// Element adds the secrets of an element and its descendants to s, and masks them in place.
func (s *Secrets) Element(e *cib.Element) {
	s.LearnCIB(e, nil)
	s.maskElement(e)
}

func (s *Secrets) maskElement(e *cib.Element) {
	for i := range e.Attr {
		e.Attr[i].Value = s.Attribute(e, e.Attr[i].FullKey())
	}
	for _, child := range e.ChildElements() {
		s.maskElement(child)
	}
}

// Document returns a copy of a CIB with its secrets masked, and adds them to s. The copy is for display only: the
// scheduler would treat the masked values as changed parameters.
func (s *Secrets) Document(doc *cib.Document) *cib.Document {
	masked := doc.Copy()
	s.Element(masked.Root())
	return masked
}

// LearnRecipient adds the secrets in the value of an alert recipient.
func (s *Secrets) LearnRecipient(value string) {
	s.learn(value, inValue)
	if masked := maskWebhook(s.maskSyntax(value, inValue)); masked != value {
		s.addQuotable(value, masked)
	}
	const minTokenLength = 12 // shorter paths, such as /alerts, are too common to mask in other text
	if _, path := cutWebhook(value); len(path) >= minTokenLength {
		s.Add(path)
	}
}

// Recipient returns the value of an alert recipient with its secrets masked. For an HTTP URL, it shows only the scheme,
// user and host, because the path of a webhook is usually its credential.
func (s *Secrets) Recipient(value string) string {
	return maskWebhook(s.mask(value, inValue))
}

func maskWebhook(value string) string {
	if origin, path := cutWebhook(value); path != "" {
		return origin + Mark
	}
	return value
}

// cutWebhook splits an HTTP URL after the slash that follows the host. path is empty for any other value.
func cutWebhook(value string) (origin, path string) {
	if scheme, rest, _ := strings.Cut(value, "://"); scheme == "http" || scheme == "https" {
		_, path, _ = strings.Cut(rest, "/")
	}
	return value[:len(value)-len(path)], path
}
