package main

import (
	"embed"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
)

//go:embed testdata
var testdata embed.FS

var (
	gpcsFlag     = flag.String("gpcs", "bin/gpcs", "the gpcs binary")
	runFlag      = flag.String("run", "", "compare only the calls that match this regular expression")
	minFlag      = flag.Float64("min", 0, "minimum percentage of option calls whose results must match the real tool's")
	updateFlag   = flag.Bool("update", false, "rewrite "+baselineFile+" instead of checking it")
	verboseFlag  = flag.Bool("v", false, "print how the calls differ")
	cacheFlag    = flag.String("cache", "", "keep the results of the real tools in this directory, and reuse them")
	parallelFlag = flag.Int("parallel", 8, "the number of calls that run at the same time")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "toolcompare:", err)
		os.Exit(1)
	}
}

func run() (err error) {
	if scratch := os.Getenv(scratchEnv); scratch != "" {
		return serveSandbox(scratch, flag.Arg(0), flag.Arg(1))
	}
	roots := flag.Args()
	if len(roots) == 0 {
		roots = filepath.SplitList(os.Getenv("GPCS_STACK_ROOT"))
	}
	if len(roots) == 0 {
		return errors.New("set GPCS_STACK_ROOT to a root file system in which Pacemaker 3.0 is installed")
	}
	if *updateFlag && *runFlag != "" {
		return errors.New("-update needs all calls; omit -run")
	}
	selected, err := regexp.Compile(*runFlag)
	if err != nil {
		return err
	}
	var c comparison
	for _, root := range roots {
		r, openErr := openRelease(root, *gpcsFlag, *cacheFlag, max(*parallelFlag, 1))
		defer func() { err = errors.Join(err, r.close()) }()
		if openErr != nil {
			return openErr
		}
		c.releases = append(c.releases, r)
	}
	if err := c.prepareFiles(); err != nil {
		return err
	}
	outcomes, err := c.runAll(selected)
	if err != nil {
		return err
	}
	if err := c.printDifferences(outcomes); err != nil {
		return err
	}
	if c.printTables(outcomes) < *minFlag {
		return fmt.Errorf("fewer than %g%% of the option calls match the real tools", *minFlag)
	}
	var versions []string
	for _, r := range c.releases {
		versions = append(versions, r.version)
	}
	if *updateFlag {
		return os.WriteFile(baselineFile, []byte(formatBaseline(versions, outcomes)), 0o644)
	}
	return parseBaseline(baselineText).check(versions, outcomes)
}

// readTestdata returns the files in testdata that have this extension, by name.
func readTestdata(extension string) (map[string]string, error) {
	names, err := fs.Glob(testdata, "testdata/*"+extension)
	files := map[string]string{}
	for _, name := range names {
		data, readErr := testdata.ReadFile(name)
		files[path.Base(name)], err = string(data), errors.Join(err, readErr)
	}
	return files, err
}
