package txn

import (
	"errors"
	"regexp"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

const (
	database   = `<primitive id="db" class="ocf" provider="gpcs" type="postgresql"/>`
	recordName = "gpcs-postgresql-db"
)

func recordPair(text string) string {
	return `<nvpair id="` + recordName + `" name="` + recordName + `" value="` + text + `"/>`
}

func databaseCIB(t *testing.T, resources, record string) *cib.Document {
	t.Helper()
	if record != "" {
		record = `<cluster_property_set id="gpcs-postgresql">` + recordPair(record) + `</cluster_property_set>`
	}
	doc, err := cib.Parse([]byte(`<cib epoch="1"><configuration><crm_config><cluster_property_set id="first">` +
		`<nvpair id="p" name="p" value="1"/></cluster_property_set>` + record +
		`<cluster_property_set id="last"/></crm_config><resources>` + resources + `</resources></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Share()
	return doc
}

func TestApply_WideWriteSkipsDatabaseRecord(t *testing.T) {
	const (
		templated = `<template id="t" class="ocf" provider="gpcs" type="postgresql"/><primitive id="db" template="t"/>`
		other     = `<primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms"/>`
		fresh     = `id=\w{8}`
	)
	for name, c := range map[string]struct{ resources, record, newResources, newRecord, want string }{
		"old record":               {database, "generation=9", database, "generation=1", "generation=9"},
		"record of a playbook":     {database, "generation=9", database, "id=x", "generation=9"},
		"no record":                {database, "generation=9", database, "", "generation=9"},
		"created":                  {"", "", database, "", fresh},
		"created from a template":  {"", "", templated, "", fresh},
		"restored with its record": {"", "", database, "generation=1", fresh},
		"converted":                {other, "generation=1", database, "generation=1", fresh},
		"deleted":                  {database, "generation=9", "", "generation=9", ""},
		"leftover removed":         {"", "generation=9", "", "", ""},
	} {
		old, edited := databaseCIB(t, c.resources, c.record), databaseCIB(t, c.newResources, c.newRecord)
		for _, op := range []cib.Op{
			{Kind: cib.Replace, XML: string(edited.Bytes())},
			{Kind: cib.Replace, Path: "/cib/configuration", XML: string(cib.Print(edited.Configuration()))},
			{Kind: cib.Patch, XML: string(cib.Print(cib.Diff(old, edited)))},
		} {
			next, err := Apply(old, Request{Ops: []cib.Op{op}}, "")
			if err != nil {
				t.Fatalf("%s, %s: %v", name, op.Kind, err)
			}
			if got := dbrecord.Text(next, recordName); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
				t.Errorf("%s, %s: the record is %q, want %q", name, op.Kind, got, c.want)
			}
			if c.want == c.record && next != old {
				t.Errorf("%s, %s: the CIB has changed to %s", name, op.Kind, next.Bytes())
			}
		}
	}
}

func TestApply_OnlyAimedWriteChangesDatabaseRecord(t *testing.T) {
	const set = `<cluster_property_set id="gpcs-postgresql">`
	newSet := set + recordPair("new") + `</cluster_property_set>`
	for op, want := range map[cib.Op]string{
		{Kind: cib.Replace, Path: "(//nvpair[@value='old'])[1]", XML: recordPair("new")}:                            "new",
		{Kind: cib.Replace, Path: "//cluster_property_set[2]", XML: newSet}:                                         "new",
		{Kind: cib.Modify, XML: "<crm_config>" + newSet + "</crm_config>"}:                                          "new",
		{Kind: cib.Modify, Path: "//cluster_property_set[2]", XML: `<nvpair id="gpcs-postgresql-db" value="new"/>`}: "new",

		{Kind: cib.Delete, Path: "//nvpair[@value='old']"}:                       "",
		{Kind: cib.Delete, Path: "//nvpair"}:                                     "old",
		{Kind: cib.Delete, Path: "//crm_config"}:                                 "old",
		{Kind: cib.Replace, XML: "<crm_config>" + newSet + "</crm_config>"}:      "old",
		{Kind: cib.Modify, XML: string(databaseCIB(t, database, "new").Bytes())}: "old",

		{Kind: cib.Modify, XML: `<status><database_positions><database_position name="gpcs-postgresql-db" ` +
			`value="old confirmed=9/0"/></database_positions></status>`}: "old",
	} {
		next, err := Apply(databaseCIB(t, database, "old"), Request{Ops: []cib.Op{op}}, "")
		if err != nil {
			t.Fatalf("Apply(%v): %v", op, err)
		}
		if got := dbrecord.Text(next, recordName); got != want {
			t.Errorf("Apply(%v): the record is %q, want %q", op, got, want)
		}
		if cib.ID(cib.PropertySets(next)[0]) == dbrecord.SetID {
			t.Errorf("Apply(%v): the records are in the first set, to which properties are written", op)
		}
	}
}

func TestApply_DatabaseRecordPositionOnlyRises(t *testing.T) {
	doc := databaseCIB(t, database, "g=1")
	for _, step := range []struct {
		read, text, wantVersion string
		wantErr                 error
	}{
		{"g=1", "g=1 confirmed=0/F0", "0.1.1", nil},
		{"g=1 confirmed=0/F0", "g=1 confirmed=1/0", "0.1.2", nil},
		{"g=1 confirmed=0/F0", "g=1 confirmed=1/0", "0.1.2", nil},
		{"g=1 confirmed=0/F0", "g=1 confirmed=0/FF", "", cib.ErrOlder},
		{"g=1 confirmed=1/0", "g=12 confirmed=0/1", "0.2.0", nil},
		{"g=1 confirmed=1/0", "g=1 confirmed=2/0", "", cib.ErrNotFound},
		{"g=12 confirmed=0/1", "g=12 confirmed=0/2", "0.2.1", nil},
	} {
		op := cib.Op{Kind: cib.Replace, Path: "//" + dbrecord.Selector(recordName, step.read), XML: recordPair(step.text)}
		next, err := Apply(doc, Request{Ops: []cib.Op{op}}, "")
		if err == nil {
			next, err = dbrecord.AsStatusChange(doc, next)
		}
		if !errors.Is(err, step.wantErr) {
			t.Fatalf("%+v: got the error %v", step, err)
		} else if err != nil {
			continue
		}
		if doc = next; dbrecord.Text(doc, recordName) != step.text || doc.Version().String() != step.wantVersion {
			t.Fatalf("%+v: got %s", step, doc.Bytes())
		}
	}
}
