package cib

// Optional is the text of an XML attribute whose absence has a different meaning than an empty value.
type Optional struct {
	Text    string
	Present bool
}

// Or returns the text of the attribute, or fallback if the attribute is absent.
func (o Optional) Or(fallback string) string {
	if o.Present {
		return o.Text
	}
	return fallback
}

func OptionalAttr(e *Element, name string) Optional {
	if a := e.SelectAttr(name); a != nil {
		return Optional{a.Value, true}
	}
	return Optional{}
}
