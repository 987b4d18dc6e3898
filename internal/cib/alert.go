package cib

// Alert is an entry of the alerts section. Use package option to read the name/value sets in its XML field.
type Alert struct {
	XML                   *Element // the source element
	ID, Path, Description string
	Recipients            []Recipient
	// Selectors lists the tags in the select element, such as "select_nodes". Attributes lists the node attributes
	// that they name.
	Selectors, Attributes []string
}

// Recipient is a recipient of an Alert.
type Recipient struct {
	XML                    *Element // the source element
	ID, Value, Description string
}

// ReadAlerts returns the alerts and their recipients in document order.
func ReadAlerts(doc *Document) []Alert {
	var alerts []Alert
	for _, e := range SectionEntries(doc, "alerts", "alert") {
		a := Alert{XML: e, ID: ID(e), Path: Value(e, "path"), Description: Description(e)}
		for _, r := range e.SelectElements("recipient") {
			a.Recipients = append(a.Recipients, Recipient{XML: r, ID: ID(r), Value: Value(r, "value"), Description: Description(r)})
		}
		if selection := e.SelectElement("select"); selection != nil {
			for _, selector := range selection.ChildElements() {
				a.Selectors = append(a.Selectors, selector.Tag)
				for _, attribute := range selector.SelectElements("attribute") {
					a.Attributes = append(a.Attributes, Name(attribute))
				}
			}
		}
		alerts = append(alerts, a)
	}
	return alerts
}
