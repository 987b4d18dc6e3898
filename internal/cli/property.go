package cli

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/property"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var propertyShowOptions = opt.List{
	opt.All.WithHelp("Include the properties that are not set, with their defaults."),
	opt.Defaults.WithHelp("Deprecated. Use 'pcs property defaults'."),
	opt.File, opt.OutputFormat,
}

func newProperty() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "property", Summary: "Manage cluster properties."},
		newPropertyConfig(), newPropertyDefaults(),
		newPropertyDescribe(), newPropertyGetClusterPropertiesDefinition(), newPropertyList(),
		newPropertyShow(),
	)
}

func newPropertyConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property config",
		Usage:      "[<property>... | --all] [--output-format text|cmd|json]",
		Summary:    "Show the named cluster properties, or all that are set.",
		Syntax:     command.Options(propertyShowOptions...),
		Examples:   []string{"", "stonith-enabled"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, propertyConfig)
}

func newPropertyDefaults() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property defaults",
		Usage:      "[<property>...] [--full]",
		Summary:    "Show the default values of cluster properties.",
		Syntax:     command.Options(opt.Full.WithHelp("Include advanced properties.")),
		Examples:   []string{"no-quorum-policy"},
		Permission: auth.None,
		ReadOnly:   true,
	}, propertyDefaults)
}

func newPropertyDescribe() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property describe",
		Usage:      "[<property>...] [--full] [--output-format text|json]",
		Summary:    "Describe cluster properties.",
		Syntax:     command.Options(opt.Full.WithHelp("Include advanced properties."), opt.TextOrJSON),
		Examples:   []string{"no-quorum-policy"},
		Permission: auth.None,
		ReadOnly:   true,
	}, propertyDescribe)
}

func newPropertyGetClusterPropertiesDefinition() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property get_cluster_properties_definition",
		Summary:    "Print the definitions of the cluster properties as JSON.",
		Permission: auth.None,
		ReadOnly:   true,
		Hidden:     true,
	}, propertyDefinitions)
}

func newPropertyList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property list",
		ReplacedBy: "property config",
		Syntax:     command.Options(propertyShowOptions...),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, propertyConfig)
}

func newPropertyShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "property show",
		ReplacedBy: "property config",
		Syntax:     command.Options(propertyShowOptions...),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, propertyConfig)
}

// atMostOne returns an error if more than one of the options was given.
func atMostOne(c *console.Call, options ...string) error {
	var given []string
	for _, o := range options {
		if c.Has(o) {
			given = append(given, o)
		}
	}
	if len(given) > 1 {
		return console.Fail("Only one of %s can be used", report.Quote(given))
	}
	return nil
}

func propertyConfig(ctx context.Context, c *console.Call) error {
	if err := atMostOne(c, "--all", "--defaults", "--output-format"); err != nil {
		return err
	}
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	if len(c.Args) > 0 && (c.Has("--all") || c.Has("--defaults") || format != "text") {
		return console.ErrUsage
	}
	if c.Has("--defaults") {
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Option --defaults is deprecated and will be removed. "+
			"Please use command 'pcs property defaults' instead."))
		known, _ := property.Known(nil, true)
		c.PrintLines(property.DefaultLines(known))
		return nil
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	sets := property.Read(doc, c.Clock())
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(sets))
	case "cmd":
		c.Print(sets.Command())
	default:
		c.PrintLines(sets.Lines(c.Has("--all"), c.Args))
	}
	return nil
}

func propertyDefaults(_ context.Context, c *console.Call) error {
	known, err := namedProperties(c, "default value")
	if err != nil {
		return err
	}
	c.PrintLines(property.DefaultLines(known))
	return nil
}

// namedProperties returns the properties that the arguments name, or all properties if there are no arguments. aspect
// is what the command shows, such as "default value". It appears in the error for an unknown property.
func namedProperties(c *console.Call, aspect string) ([]option.Property, error) {
	if len(c.Args) > 0 && c.Has("--full") {
		return nil, console.ErrUsage
	}
	known, unknown := property.Known(c.Args, c.Has("--full"))
	if unknown != nil {
		word := "properties"
		if len(unknown) == 1 {
			word = "property"
		}
		return nil, console.Fail("No %s for %s: %s", aspect, word, report.Quote(unknown))
	}
	return known, nil
}

func propertyDescribe(_ context.Context, c *console.Call) error {
	switch format, _ := c.Value("--output-format"); {
	case !c.Has("--output-format") || format == "text":
	case format != "json":
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	case len(c.Args) > 0 || c.Has("--full"):
		return console.Fail("property filtering is not supported with --output-format=json")
	default:
		fmt.Fprintln(c.Stdout, edit.JSONLine(property.Describe()))
		return nil
	}
	known, err := namedProperties(c, "description")
	if err != nil {
		return err
	}
	c.PrintLines(property.DescriptionLines(known))
	return nil
}

func propertyDefinitions(_ context.Context, c *console.Call) error {
	fmt.Fprint(c.Stdout, strings.TrimRight(property.Definitions(), "\n"), "\n")
	return nil
}
