package postgresqlcmd

import (
	"context"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib/edit"
)

func TestCreateDatabase_KeepsPairWritable(t *testing.T) {
	three := []string{"n1", "n2", "n3"}
	for _, tt := range []struct {
		database    database.New
		want        string
		isAnnounced bool
	}{
		{database.New{}, "if-possible", true},
		{database.New{Params: edit.Pairs{{Name: "synchronous", Value: "always"}}}, "always", false},
		{database.New{Nodes: three}, "", false},
		{database.New{Nodes: three, Params: edit.Pairs{{Name: "reporting_nodes", Value: "n3"}}}, "if-possible", true},
	} {
		c := commandtest.NewCluster(t, "", "")
		now, err := command.Observe(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		r := CreateDatabase{Database: tt.database}
		r.chooseMode(c, now.Cluster)
		got, _ := r.Database.Params.Get("synchronous")
		if got != tt.want || strings.Contains(c.Output.String(), "synchronous=if-possible") != tt.isAnnounced {
			t.Errorf("%+v gets synchronous=%q with the output %q, want %q", tt.database, got, c.Output.String(), tt.want)
		}
	}
}

type clusterAtLevel struct {
	*commandtest.Cluster
	level int
}

func (c clusterAtLevel) LocalState(context.Context) (api.State, error) {
	return api.State{View: api.View{Level: c.level}}, nil
}

func TestCreateDatabase_GeneratesPasswordOnlyForOldAgents(t *testing.T) {
	for _, tt := range []struct {
		level                 int
		params                edit.Pairs
		isChosen, isGenerated bool
	}{
		{9, nil, false, false},
		{8, nil, false, true},
		{8, edit.Pairs{{Name: postgresql.PasswordParameter, Value: "mine"}}, true, false},
	} {
		r := CreateDatabase{Database: database.New{Params: tt.params}}
		err := r.choosePassword(t.Context(), clusterAtLevel{commandtest.NewCluster(t, "", ""), tt.level})
		value, _ := r.Database.Params.Get(postgresql.PasswordParameter)
		if got := postgresql.NewPasswords(value, nil, "db"); err != nil || got.IsChosen != tt.isChosen || (got.Exposed != "") != tt.isGenerated {
			t.Errorf("choosePassword() gives %q, %v, want %+v", value, err, tt)
		}
	}
}
