package crmcib

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/crmresource"
	"gpcs/internal/cli/tools/tool"
)

const cibsecretOptions = `
no-cib|C  Use only the secret files. Do not read or change the CIB.
`

var cibsecretCommands = []tool.Command{
	{Syntax: "set RESOURCE PARAMETER VALUE", Help: "Store the value as a secret on all nodes."},
	{Syntax: "get RESOURCE PARAMETER", Help: "Print the value of a secret."},
	{Syntax: "check RESOURCE PARAMETER", Help: "Check that this node has an intact copy of a secret."},
	{Syntax: "stash RESOURCE PARAMETER", Help: "Move the value from the CIB to a secret on all nodes."},
	{Syntax: "unstash RESOURCE PARAMETER", Help: "Move the value of a secret back to the CIB."},
	{Syntax: "delete RESOURCE PARAMETER", Help: "Delete a secret from all nodes, and its placeholder from the CIB."},
	{Syntax: "sync", Help: "Copy this node's secrets to all nodes."},
}

// isCibsecretCommand reports whether operands are a command with the right number of arguments.
func isCibsecretCommand(operands []string) bool {
	return slices.ContainsFunc(cibsecretCommands, func(c tool.Command) bool {
		words := strings.Fields(c.Syntax)
		return len(words) == len(operands) && words[0] == operands[0]
	})
}

// secretTool is one invocation of cibsecret(8), which stores parameter values in files on each node. The CIB holds only
// a placeholder for such a value.
type secretTool struct {
	*tool.Buffered
	resource, parameter string
}

func cibsecret(ctx context.Context, t *tool.Buffered) int {
	if !isCibsecretCommand(t.Operands) {
		return t.End(tool.ExitUsage, "usage: cibsecret [-C] set RESOURCE PARAMETER VALUE | get|check|stash|unstash|delete RESOURCE PARAMETER | sync")
	}
	t.HistoryLine = strings.Join(append([]string{t.ToolName}, t.Operands[:min(3, len(t.Operands))]...), " ") // keep the secret value out of the history
	s := &secretTool{Buffered: t}
	if t.Operands[0] == "sync" {
		return s.finish(s.sync(ctx))
	}
	s.resource, s.parameter = t.Operands[1], t.Operands[2]
	configured, err := s.configuredValue(ctx)
	if err != nil {
		return t.CIBError(err)
	}
	return s.finish(s.runCommand(ctx, t.Operands[0], configured))
}

func (s *secretTool) finish(err error) int {
	if err != nil {
		return s.End(tool.ExitError, "%v", err)
	}
	return s.End(tool.ExitOK, "")
}

// configuredValue returns the value of the parameter in the CIB. It returns "" if the parameter is not set or --no-cib
// is given.
func (s *secretTool) configuredValue(ctx context.Context) (string, error) {
	if s.HasOption("no-cib") {
		return "", nil
	}
	doc, err := s.LoadCIB(ctx)
	if err != nil {
		return "", err
	}
	e := cib.FindResource(doc, s.resource, "primitive")
	if e == nil {
		return "", console.Fail("primitive resource '%s' not found", s.resource)
	}
	if pair := (crmtools.Param{Kind: "instance_attributes", Name: s.parameter}).In(e); pair != nil {
		return cib.PairValue(pair), nil
	}
	return "", nil
}

func (s *secretTool) runCommand(ctx context.Context, command, configured string) error {
	secret := configured == resource.SecretValue
	switch {
	case command == "stash" && (configured == "" || secret):
		return errors.New("the parameter is not set in the CIB, or is already a secret")
	case command == "unstash" && !secret, (command == "get" || command == "check") && !secret && !s.HasOption("no-cib"):
		return errors.New("the parameter is not a secret")
	}
	switch command {
	case "set":
		return s.storeSecret(ctx, s.Operands[3])
	case "stash":
		return s.storeSecret(ctx, configured)
	case "delete":
		if secret {
			if err := s.setInCIB(ctx, ""); err != nil {
				return err
			}
		}
		return s.removeSecret(ctx)
	}
	value, err := catalog.Finder{Root: s.Root}.Secret(s.resource, s.parameter, resource.SecretValue)
	if err != nil || command == "check" {
		return err
	}
	if command == "get" {
		s.Put(tool.TextElement("output", value), "%s\n", value)
		return nil
	}
	if err := s.setInCIB(ctx, value); err != nil {
		return err
	}
	return s.removeSecret(ctx)
}

// storeSecret sends a secret to all nodes, and then sets the parameter in the CIB to the placeholder.
func (s *secretTool) storeSecret(ctx context.Context, value string) error {
	if err := s.distribute(ctx, map[string]string{s.resource + "/" + s.parameter: value}); err != nil {
		return err
	}
	return s.setInCIB(ctx, resource.SecretValue)
}

// setInCIB sets the parameter in the CIB, or deletes it if value is "". With --no-cib, it does nothing.
func (s *secretTool) setInCIB(ctx context.Context, value string) error {
	if s.HasOption("no-cib") {
		return nil
	}
	args := []string{"--resource", s.resource, "--set-parameter", s.parameter, "--parameter-value", value}
	if value == "" {
		args = []string{"--resource", s.resource, "--delete-parameter", s.parameter}
	}
	env := s.Env
	env.Stdout = io.Discard
	if status := crmresource.Tools()["crm_resource"].Run(ctx, s.Pcs, env, "crm_resource", args); status != tool.ExitOK {
		return errors.New("the configuration was not changed")
	}
	return nil
}

// distribute sends secrets, keyed by RESOURCE/PARAMETER, to all cluster nodes. It warns about unreachable nodes, which
// need a later "cibsecret sync".
func (s *secretTool) distribute(ctx context.Context, values map[string]string) error {
	files := map[string]api.File{}
	for name, value := range values {
		for file, text := range map[string]string{name: value, name + ".sign": catalog.SecretSum(value) + "\n"} {
			files[file] = api.File{Type: "pacemaker_secret", Name: file, Data: base64.StdEncoding.EncodeToString([]byte(text)), Rewrite: true}
		}
	}
	return s.sendToAllNodes(ctx, "put_file", files)
}

func (s *secretTool) removeSecret(ctx context.Context) error {
	files, name := map[string]api.File{}, s.resource+"/"+s.parameter
	for _, file := range []string{name, name + ".sign"} {
		files[file] = api.File{Type: "pacemaker_secret", Name: file}
	}
	return s.sendToAllNodes(ctx, "remove_file", files)
}

// sendToAllNodes sends the request "put_file" or "remove_file" to all cluster nodes. It returns an error only if the
// request failed on every node.
func (s *secretTool) sendToAllNodes(ctx context.Context, command string, files map[string]api.File) error {
	nodes, err := s.ClusterNodes()
	if err != nil {
		return err
	}
	targets, err := s.Targets(nodes)
	if err != nil {
		return err
	}
	request, err := json.Marshal(files)
	if err != nil {
		return err
	}
	var failed []string
	uncertain := false
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (results api.FileResults, err error) {
		err = t.RemoteJSON(ctx, command, url.Values{"data_json": {string(request)}}, &results)
		return results, err
	}, func(t *client.Target, results api.FileResults, err error) {
		for _, r := range results.Files {
			if r.Code == "unexpected" && err == nil {
				err = errors.New(r.Message)
			}
		}
		if err != nil {
			failed, uncertain = append(failed, t.Name), uncertain || client.MayHaveRun(err)
			fmt.Fprintf(s.Stderr, "Warning: %s: %s\n", t.Name, client.Reason(err))
		}
	})
	if len(failed) == len(targets) && uncertain {
		return errors.New("no node has confirmed the change, but some nodes may have applied it. Run the command again")
	}
	if len(failed) == len(targets) {
		return errors.New("no node accepted the change, so nothing was changed")
	}
	if len(failed) > 0 {
		slices.Sort(failed)
		fmt.Fprintf(s.Stderr, "Warning: the secrets on %s were not updated. Run 'cibsecret sync' on this node when they are reachable\n", strings.Join(failed, ", "))
	}
	return nil
}

// sync sends this node's secrets to all cluster nodes.
func (s *secretTool) sync(ctx context.Context) error {
	names, _ := filepath.Glob(filepath.Join(s.Root.Join(catalog.SecretsDir), "*", "*")) // the pattern is valid
	values := map[string]string{}
	for _, name := range names {
		if filepath.Ext(name) == ".sign" {
			continue
		}
		data, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		values[filepath.Base(filepath.Dir(name))+"/"+filepath.Base(name)] = strings.TrimRight(string(data), " \t\r\n")
	}
	if len(values) == 0 {
		return nil
	}
	return s.distribute(ctx, values)
}
