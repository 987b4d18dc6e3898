package api

// CommandCatalog describes the API commands, so that a client can build forms for them. gpcsd serves it with the
// files of the web UI, as commands.json.
type CommandCatalog struct {
	Commands map[string]CommandDescriptor `json:"commands"` // by name
	// Options maps a table name to a list of known options. CommandParameter.Options refers to these names.
	Options map[string][]AgentParameter `json:"options"`
}

// CommandDescriptor describes one API command.
type CommandDescriptor struct {
	Permission string             `json:"permission"`
	Plannable  bool               `json:"plannable"` // PathPlan accepts the command
	Parameters []CommandParameter `json:"parameters"`
}

// CommandParameter describes one parameter of an API command.
type CommandParameter struct {
	Name string `json:"name"`
	// Type is one of the Param constants.
	Type        string `json:"type"`
	Label       string `json:"label"`
	Description string `json:"description,omitempty"`
	// Optional is true if the parameter may be omitted. Required is true if its value must not be empty. If both are
	// false, the parameter must be present but may be null.
	Optional bool `json:"optional,omitempty"`
	Required bool `json:"required,omitempty"`
	// Override is true if the parameter downgrades a validation error to a warning. "--force" sets all overrides.
	Override bool     `json:"override,omitempty"`
	Default  string   `json:"default,omitempty"`
	Choices  []string `json:"choices,omitempty"`
	// Refers is the kind of object that the value names: "resource", "group", "device", "node", "tag" or "constraint".
	Refers string `json:"refers,omitempty"`
	// Options names the table in CommandCatalog.Options that lists the known keys of the value.
	Options string `json:"options,omitempty"`
}

// MaxCommandLines is the maximum number of commands in a CommandLinesRequest.
const MaxCommandLines = 200

// CommandLinesRequest lists the commands to convert to pcs command lines. Their parameters may be incomplete.
type CommandLinesRequest struct {
	Commands []CommandRequest `json:"commands"`
}

// CommandLines has a command line without secrets for each command of a CommandLinesRequest. It is empty for a query.
type CommandLines struct {
	Lines []string `json:"lines"`
}

// The types of command parameters.
const (
	ParamString       = "string"
	ParamBoolean      = "boolean"
	ParamSeconds      = "seconds"
	ParamList         = "list"          // an array of strings
	ParamPairs        = "pairs"         // an object of strings
	ParamOperation    = "operation"     // an object of strings that has the key "name"
	ParamOperations   = "operations"    // an array of ParamOperation
	ParamResourceSets = "resource_sets" // an array of objects with "ids" and "options"
	ParamJSON         = "json"          // a structure that is specific to the command
)
