package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/auth"
)

// libraryCommand is one of the commands that API v1 and v2 carry out: what it
// takes, who may, and the words of the command line that do the same.
type libraryCommand struct {
	name   string // of API v2: "acl.create_role"
	v1     string // its path in API v1, "" = none
	need   auth.Level
	old    bool   // of API v1 only
	whole  bool   // for who may read the whole configuration: it goes by what was
	fields string // parameters in order; "?" may be left out
	words  func(*params) []string
	// result makes the answer of what was printed, nil = there is none.
	result func(stdout string) (any, error)
	// Where words is nil there is no command line: direct answers itself, or plan
	// makes a plan for several nodes.
	direct func(context.Context, *Server, *params) (any, error)
	plan   makePlan
}

// findCommand finds a command by its name in API v2, or by its path in v1.
func findCommand(name string, v1 bool) (libraryCommand, bool) {
	for _, c := range libraryCommands() {
		if v1 && c.v1 != "" && c.v1 == name || !v1 && c.name == name && !c.old {
			return c, true
		}
	}
	return libraryCommand{}, false
}

type outcome struct {
	finish  string // task_finish_type
	reports []reportDTO
	result  any
}

// The ends of a task.
const (
	finishNone      = "UNFINISHED"
	finishSuccess   = "SUCCESS"
	finishFail      = "FAIL"
	finishException = "UNHANDLED_EXCEPTION"
	finishKill      = "KILL"
)

func failedWith(code, text string, payload map[string]any) outcome {
	return outcome{finish: finishFail, reports: []reportDTO{errorDTO(code, text, payload)}}
}

func unknownCommand(name string) outcome {
	return failedWith("COMMAND_UNKNOWN", "Unknown command '"+name+"'", map[string]any{"command": name})
}

const codeNotAuthorized = "NOT_AUTHORIZED"

// argv is the command line that does what a command does with parameters, with
// further options.
func (c libraryCommand) argv(p *params, more ...string) ([]string, error) {
	words := c.words(p)
	flags := slices.Concat(p.flags, more)
	slices.Sort(flags)
	return slices.Concat(slices.Compact(flags), []string{"--"}, words), p.err
}

// carryOut runs a command for a user. tell gets reports of long work as they come;
// the outcome has them all. more are options of the command line.
func (s *Server) carryOut(ctx context.Context, u auth.User, c libraryCommand, values map[string]json.RawMessage, timeout int, tell func(reportDTO), more ...string) outcome {
	if !s.allowed(u, c.need) {
		return failedWith(codeNotAuthorized, "Current user is not authorized for this operation", map[string]any{})
	}
	if c.whole && s.bound(ctx, u) {
		return failedWith(codeNotAuthorized, "Access control lists do not let the current user read what this goes by", map[string]any{})
	}
	p, err := readParams(c.fields, values)
	if err == nil && c.direct != nil {
		return s.answerDirectly(ctx, c, p)
	}
	if err == nil && c.plan != nil {
		s.Log.Info("library command", "command", c.name, "user", u.Name)
		return s.carryOutPlan(ctx, u, c.plan, p, time.Duration(timeout)*time.Second, tell)
	}
	if timeout > 0 {
		more = append(more, fmt.Sprintf("--request-timeout=%d", timeout))
	}
	var argv []string
	if err == nil {
		argv, err = c.argv(p, more...)
	}
	if err != nil {
		return invalidPayload(err)
	}
	s.Log.Info("library command", "command", c.name, "user", u.Name)
	out, err := s.Program(ctx, Invocation{User: u, Args: argv, Reports: true})
	if err != nil {
		s.Log.Error("the command line cannot be run", "command", c.name, "err", err)
		return outcome{finish: finishException, reports: []reportDTO{}}
	}
	done := outcome{finish: finishSuccess, reports: out.reports()}
	if out.Code != 0 {
		done.finish = finishFail
		return done
	}
	if c.result != nil {
		if done.result, err = c.result(out.Stdout); err != nil {
			s.Log.Error("the answer of the command line cannot be read", "command", c.name, "err", err)
			return outcome{finish: finishException, reports: done.reports}
		}
	}
	return done
}

// bound tells whether access control lists hide a part of the document from a user.
func (s *Server) bound(ctx context.Context, u auth.User) bool {
	return s.requireWholeCIB(ctx, u) != nil
}

func invalidPayload(err error) outcome {
	return failedWith("COMMAND_INVALID_PAYLOAD", "Invalid command payload: "+err.Error(), map[string]any{"reason": err.Error()})
}

func (s *Server) answerDirectly(ctx context.Context, c libraryCommand, p *params) outcome {
	result, err := c.direct(ctx, s, p)
	var failed *reportError
	switch {
	case p.err != nil:
		return invalidPayload(p.err)
	case errors.As(err, &failed):
		return outcome{finish: finishFail, reports: []reportDTO{reportDTO(*failed)}}
	case err != nil:
		s.Log.Error("library command failed", "command", c.name, "err", err)
		return outcome{finish: finishException, reports: []reportDTO{}}
	}
	return outcome{finish: finishSuccess, reports: []reportDTO{}, result: result}
}

type reportError reportDTO

func (e *reportError) Error() string { return e.Message.Message }

// params are the parameters of a command. What is not as it should be is kept
// as err, so that words can be put together without asking each time.
type params struct {
	values map[string]any
	flags  []string
	err    error
}

// readParams checks that what was sent is what the fields say.
func readParams(fields string, values map[string]json.RawMessage) (*params, error) {
	p := &params{values: map[string]any{}}
	known := map[string]bool{}
	var missing string
	for _, f := range strings.Fields(fields) {
		name, optional := strings.CutSuffix(f, "?")
		known[name] = true
		if _, given := values[name]; !given && !optional && missing == "" {
			missing = name
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !known[name] {
			return nil, fmt.Errorf("can not match %q to any data class field", name)
		}
		var v any
		if err := json.Unmarshal(values[name], &v); err != nil {
			return nil, err
		}
		p.values[name] = v
	}
	if missing != "" {
		return nil, fmt.Errorf("missing value for field %q", missing)
	}
	return p, nil
}

func (p *params) wrong(name, kind string) {
	if p.err == nil {
		p.err = fmt.Errorf("wrong value type for field %q - should be %q", name, kind)
	}
}

// asText is a value as a word: numbers are words, too.
func asText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, !strings.ContainsRune(v, 0)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return "", false
}

// text is a parameter that is one word; "" where it is null or left out.
func (p *params) text(name string) string {
	v := p.values[name]
	if v == nil {
		return ""
	}
	s, ok := asText(v)
	if !ok {
		p.wrong(name, "str")
	}
	return s
}

// id is a text that must not be empty: one that is would shift the words after it.
func (p *params) id(name string) string {
	s := p.text(name)
	if s == "" && p.err == nil {
		p.err = fmt.Errorf("field %q is empty", name)
	}
	return s
}

// pair is NAME=VALUE, nothing where there is no value.
func (p *params) pair(word, name string) []string {
	if p.values[name] == nil {
		return nil
	}
	return []string{word + "=" + p.text(name)}
}

// typed is a parameter of a type, its zero value where it is null or left out.
func typed[T any](p *params, name, kind string) T {
	v, ok := p.values[name].(T)
	if !ok && p.values[name] != nil {
		p.wrong(name, kind)
	}
	return v
}

func (p *params) on(name string) bool { return typed[bool](p, name, "bool") }

// flag adds an option where a boolean is true.
func (p *params) flag(option, name string) {
	if p.on(name) {
		p.flags = append(p.flags, option)
	}
}

// option adds an option with a value, where there is one.
func (p *params) option(option, name string) {
	if v := p.text(name); v != "" {
		p.flags = append(p.flags, option+"="+v)
	}
}

// wait is --wait: true and null are without limit, false is not at all.
func (p *params) wait(name string) {
	v, given := p.values[name]
	switch {
	case !given || v == false:
	case v == nil || v == true:
		p.flags = append(p.flags, "--wait")
	default:
		p.option("--wait", name)
	}
}

func (p *params) force() {
	for _, code := range p.list("force_flags") {
		for option, of := range forceCodes {
			if of == code {
				p.flags = append(p.flags, option)
			}
		}
	}
}

func (p *params) list(name string) []string {
	var words []string
	for _, v := range p.items(name) {
		s, ok := asText(v)
		if !ok || s == "" {
			p.wrong(name, "list of str")
		}
		words = append(words, s)
	}
	return words
}

func (p *params) items(name string) []any { return typed[[]any](p, name, "list") }

// pairs are the NAME=VALUE of an object, by name.
func (p *params) pairs(name string) []string {
	return p.pairsOf(name, typed[map[string]any](p, name, "dict"))
}

func (p *params) pairsOf(name string, object map[string]any) []string {
	var words []string
	for key, v := range object {
		s, ok := asText(v)
		if !ok || key == "" || strings.ContainsAny(key, "=\x00") {
			p.wrong(name, "dict of str")
		}
		words = append(words, key+"="+s)
	}
	slices.Sort(words)
	return words
}

// section is a word with what follows it, nothing where nothing does.
func section(word string, words []string) []string {
	if len(words) == 0 {
		return nil
	}
	return append([]string{word}, words...)
}
