package cib

import "testing"

func TestLeaseEnd(t *testing.T) {
	for state, want := range map[string]int64{
		`<ticket_state id="t" granted="true" last-granted="100" expires="700"/>`:  700,
		`<ticket_state id="t" granted="1" last-granted="100" expires="700"/>`:     700,
		`<ticket_state id="t" granted="false" last-granted="100" expires="700"/>`: 0,
		`<ticket_state id="t" granted="true" last-granted="100"/>`:                0, // granted manually
		`<ticket_state id="t" granted="true" last-granted="800" expires="700"/>`:  0, // granted manually after booth held it
		`<ticket_state id="t" granted="true" last-granted="100" expires="95"/>`:   0, // booth's manual mode
		`<ticket_state id="t" granted="true" last-granted="100" expires="101"/>`:  0, // the same, rounded up
		`<ticket_state id="t" granted="true" last-granted="100" expires="105"/>`:  105,
		`<ticket_state id="t" granted="true" last-granted="100" expires="soon"/>`: 0,
	} {
		e, err := ParseElement([]byte(state))
		if err != nil {
			t.Fatal(err)
		}
		if got := LeaseEnd(e); got != want {
			t.Errorf("%s: %d, want %d", state, got, want)
		}
	}
}

func TestExpireTickets(t *testing.T) {
	tickets, err := ParseElement([]byte(`<tickets><ticket_state id="a" granted="true" last-granted="100" expires="700" owner="5"/>` +
		`<ticket_state id="b" granted="true" last-granted="100" expires="900"/><ticket_state id="c" granted="true" last-granted="100"/></tickets>`))
	if err != nil {
		t.Fatal(err)
	}
	left := ExpireTickets(tickets, 700)
	for i, want := range []string{"false", "true", "true"} {
		if e := left.SelectElements("ticket_state")[i]; e.SelectAttrValue("granted", "") != want || i == 0 && e.SelectAttrValue("owner", "") != "5" {
			t.Errorf("%s: granted is %s, want %s", ID(e), e.SelectAttrValue("granted", ""), want)
		}
	}
	if tickets.SelectElement("ticket_state").SelectAttrValue("granted", "") != "true" {
		t.Error("the input element was modified")
	}
}
