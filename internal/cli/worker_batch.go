package cli

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cli/console"
)

// runBatch runs a batch, and sets the call's history line to the command lines of its steps.
//
// An agent can declare any parameter as secret. The secrets are therefore learned from the CIB after each step, which
// also covers a value that a later step replaces.
func runBatch(ctx context.Context, c *console.Call, batch command.Batch) ([]api.PlanCommand, error) {
	var secrets redact.Secrets
	commands := make([]api.PlanCommand, len(batch.Steps))
	describe := func() {
		var lines []string
		for i, step := range batch.Steps {
			stepLine, _ := command.LineOf(step.Change)
			line := console.Env{}.WithCommandLine("pcs", maskPairs(&secrets, stepLine.Argv())).HistoryLine
			commands[i] = api.PlanCommand{Line: line, HasSecret: strings.Contains(line, redact.Mark)}
			lines = append(lines, line)
		}
		c.HistoryLine = strings.Join(lines, " && ")
	}
	completed := 0
	batch.AfterStep = func(doc *cib.Document) {
		secrets.LearnCIB(doc.Root(), c.Agents().PrivateParameters)
		if completed++; completed%len(batch.Steps) == 0 { // last step: set HistoryLine before the CIB is written
			describe()
		}
	}
	err := batch.Run(ctx, c)
	describe()
	return commands, err
}

// maskPairs masks the secret values of the name=value arguments, in place.
func maskPairs(secrets *redact.Secrets, argv []string) []string {
	for i, arg := range argv {
		if name, value, isPair := strings.Cut(arg, "="); isPair {
			argv[i] = name + "=" + secrets.Value(name, value)
		}
	}
	return argv
}

// createdResources returns the resources that exist in the CIB after but not in the CIB before.
func createdResources(before, after *cib.Document) []api.ConfigResource {
	var created []api.ConfigResource
	for _, r := range cib.Resources(after) {
		if cib.FindResource(before, cib.ID(r)) != nil {
			continue
		}
		resource := api.ConfigResource{ID: cib.ID(r), Kind: r.Tag, Fences: cib.IsFenceDevice(r)}
		if cib.IsResource(r.Parent()) {
			resource.Parent = cib.ID(r.Parent())
		}
		created = append(created, resource)
	}
	return created
}
