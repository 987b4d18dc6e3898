// Command shots creates a cluster and saves screenshots of each web UI screen in the light, dark and phone displays.
//
//	go run ./test/e2e/web/shots -nodes 16 -resources 200 -into /tmp/shots events fencing
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/test/e2e/web"
	"gpcs/test/internal/failover"
)

func main() {
	nodes := flag.Int("nodes", 3, "number of nodes")
	resources := flag.Int("resources", 9, "number of resources")
	lost := flag.Bool("lost", false, "power off node2 first")
	into := flag.String("into", "shots", "directory for the screenshots")
	card := flag.String("card", "", "save only a screenshot of the overview, in this WebP file")
	flag.Parse()
	err := web.WithCluster(fmt.Sprintf("shots-%d", os.Getpid()), *nodes, *resources, true, func(c *failover.Cluster, b *web.Browser) error {
		if err := web.CreateHistory(c); err != nil {
			return err
		}
		if *lost {
			if _, err := c.Kill("node2"); err != nil {
				return err
			}
			if err := c.AwaitIdle("node1", time.Minute); err != nil {
				return err
			}
		}
		if *card != "" {
			return saveOverview(b, *card)
		}
		return saveScreens(b, *into, flag.Args())
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

// saveOverview saves the screenshot for the README.
func saveOverview(b *web.Browser, file string) error {
	tab, err := b.NewProfile()
	if err != nil {
		return err
	}
	// The fencing status and the maintenance button appear after the rest of the overview.
	if err := errors.Join(tab.Emulate(web.Displays[0]), tab.Login("node1", web.User, web.Password),
		tab.Await("Fencing ready"), tab.Await("Enter maintenance mode"), tab.AwaitStable()); err != nil {
		return err
	}
	picture, err := tab.ViewportScreenshot()
	if err != nil {
		return err
	}
	return os.WriteFile(file, picture, 0o644)
}

// saveScreens saves screenshots of the screens in wanted, or of all screens if wanted is empty.
func saveScreens(b *web.Browser, into string, wanted []string) error {
	tab, err := b.NewProfile()
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(into, 0o755), tab.Open(web.Address("node1"))); err != nil {
		return err
	}
	asked := func(name string) bool { return len(wanted) == 0 || slices.Contains(wanted, name) }
	if asked("login") {
		if err := saveDisplays(tab, into, "login"); err != nil {
			return err
		}
	}
	if err := tab.LoginHere(web.User, web.Password); err != nil {
		return err
	}
	for _, s := range web.Screens {
		if asked(s.Name) {
			if err := errors.Join(tab.Show(s), saveDisplays(tab, into, s.Name)); err != nil {
				return err
			}
		}
	}
	if problems := tab.Problems(); len(problems) > 0 {
		fmt.Printf("browser errors:\n  %s\n", strings.Join(problems, "\n  "))
	}
	return nil
}

// saveDisplays saves a screenshot of the current screen for each display.
func saveDisplays(tab *web.Tab, into, name string) error {
	for _, display := range web.Displays {
		if err := errors.Join(tab.Emulate(display), tab.AwaitStable()); err != nil {
			return err
		}
		picture, err := tab.Screenshot()
		if err != nil {
			return err
		}
		file := filepath.Join(into, name+"-"+display.Name+".png")
		if err := os.WriteFile(file, picture, 0o644); err != nil {
			return err
		}
		wide, err := tab.HorizontalOverflow()
		if err != nil {
			return err
		}
		note := ""
		if wide > 0 {
			note = fmt.Sprintf("   %d pixels wider than the window", wide)
		}
		fmt.Println(file + note)
	}
	return nil
}
