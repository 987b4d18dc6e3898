package cluster

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/admin/command/boothcmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func boothConfig(ctx context.Context, c *console.Call, b boothFiles) error {
	var text string
	if len(c.Args) == 1 {
		files, err := fetchBooth(ctx, c, c.Args[0], b.instance)
		if err != nil {
			return err
		}
		text = *files.Config.Data
	} else {
		data, err := os.ReadFile(b.conf)
		if err != nil {
			return c.Conclude(report.List{report.NewError("FILE_IO_ERROR",
				fmt.Sprintf("Unable to read Booth configuration '%s': %s", b.conf, console.PathReason(err)))})
		}
		text = string(data)
	}
	_, err := fmt.Fprintln(c.Stdout, strings.TrimRight(text, " \t\r\n"))
	return err
}

// fetchBooth requests the configuration and the key of a booth instance from a node.
func fetchBooth(ctx context.Context, c *console.Call, node, instance string) (api.BoothFiles, error) {
	c.Report(report.NewInfo("BOOTH_FETCHING_CONFIG_FROM_NODE", "Fetching booth config"+rollout.BoothInstanceSuffix(instance)+" from node '"+node+"'..."))
	var files api.BoothFiles
	targets, err := c.Targets([]string{node})
	if err != nil {
		return files, err
	}
	if err := targets[0].RemoteJSON(ctx, "booth_get_config", url.Values{"name": {instance}}, &files); err != nil {
		return files, client.Legacy(err)
	}
	if files.Config.Data == nil {
		return files, console.Fail("%s: response is not in the expected format", node)
	}
	return files, nil
}

func boothPull(ctx context.Context, c *console.Call, b boothFiles) error {
	files, err := fetchBooth(ctx, c, c.Args[0], b.instance)
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Dir(b.conf)); err != nil {
		return console.Fail("Configuration directory for booth '%s' is missing. Is booth installed?", filepath.Dir(b.conf))
	}
	if key := files.Authfile; key != nil && key.Name != nil && key.Data != nil {
		data, err := base64.StdEncoding.DecodeString(*key.Data)
		if err != nil {
			return console.Fail("%s: response is not in the expected format", c.Args[0])
		}
		file := filepath.Join(filepath.Dir(b.conf), filepath.Base(*key.Name))
		if err := writeBoothKey(c, file, data); err != nil {
			return err
		}
	}
	if err := atomicfile.Rewrite(b.conf, []byte(*files.Config.Data), 0o644); err != nil {
		return console.Fail("Unable to write Booth configuration '%s': %s", b.conf, console.PathReason(err))
	}
	c.Report(report.NewInfo("BOOTH_CONFIG_ACCEPTED_BY_NODE", "Booth config"+rollout.BoothInstanceSuffix(b.instance)+" saved"))
	return nil
}

var _ = subcommand.FrontEnd(boothSync)

func boothSync(ctx context.Context, c *console.Call, r boothcmd.SyncBooth) error {
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	if b.overridden {
		r.ConfFile, r.KeyFile = &b.conf, &b.key
	}
	return c.Execute(ctx, r)
}
