package postgresqlcmd

import (
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/database"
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
