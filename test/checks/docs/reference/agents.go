package reference

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
)

// deviceOptionTable lists the pcmk_* options that the cluster interprets for every fence device.
func deviceOptionTable() string { return parameterTable(metadata.DeviceParameters()) }

// builtinAgentTable lists the parameters of a built-in agent. It omits those that gpcs adds to the metadata of
// installed agents too: the fence device options and the tracing parameters.
func builtinAgentTable(standard, provider, agentType string) (string, error) {
	name := metadata.Name{Standard: standard, Provider: provider, Type: agentType}
	agent, err := metadata.Parse(name, []byte(builtin.Metadata(standard, provider, agentType)))
	if err != nil {
		return "", fmt.Errorf("parse the metadata of the built-in agent %s: %w", agentType, err)
	}
	return parameterTable(slices.DeleteFunc(agent.Parameters, func(p metadata.Parameter) bool {
		return p.Deprecated || strings.HasPrefix(p.Name, "pcmk_") || strings.HasPrefix(p.Name, "trace_")
	})), nil
}

// parameterTable lists agent parameters in the order given.
func parameterTable(parameters []metadata.Parameter) string {
	var rows [][]string
	for _, p := range parameters {
		description := p.LongDesc
		if description == "" {
			description = p.ShortDesc
		}
		effect := sentence(description)
		if p.Required {
			effect += " Required."
		}
		rows = append(rows, []string{code(p.Name), p.Type, code(p.Default), effect})
	}
	return table([]string{"Name", "Type", "Default", "Effect"}, rows)
}
