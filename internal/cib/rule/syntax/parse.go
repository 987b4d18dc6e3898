package syntax

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// Node is a parsed rule expression. It is either a boolean combination of parts or one simple expression.
type Node struct {
	op    string // "and", "or"; "" for a simple expression
	parts []*Node

	kind        string // kind of simple expression, such as nodeDefined
	attribute   string // for nodeDefined and nodeCompare
	operation   string // such as "defined", "not_defined", "eq" or "lt"
	valueType   string
	value       string // the value for nodeCompare, the date for nodeDate, or the name for nodeOp
	start       string // for nodeRange
	end         string
	hasDuration bool // the range has a duration instead of an end
	parameter   edit.Pairs
	class       string
	provider    string
	agent       string
	interval    string
}

// The kinds of simple expressions.
const (
	nodeDefined  = "defined"
	nodeCompare  = "compare"
	nodeDate     = "date"
	nodeRange    = "range"
	nodeSpec     = "spec"
	NodeResource = "resource"
	nodeOp       = "op"
)

// ruleParser parses the pcs rule language: simple expressions, parentheses, and the operators "and" and "or". Both
// operators have the same precedence and associate from left to right. Keywords are case-insensitive.
type ruleParser struct {
	text     string
	furthest int // furthest position that any alternative reached, for error messages

	openParentheses int
	tooDeep         bool
}

// maxNesting is the maximum depth of a rule. Parsing is recursive, and a CIB allows only 256 levels.
const maxNesting = 100

var (
	ruleWord    = lazyregexp.Of(`^[^()\s]+`)
	ruleOption  = lazyregexp.Of(`^([^()\s=]+)=([^()\s]+)`)
	ruleAgent   = lazyregexp.Of(`^([A-Za-z0-9_.-]*):([A-Za-z0-9_.-]*):([A-Za-z0-9_.@-]*)|^([A-Za-z0-9_.-]*):([A-Za-z0-9_.@-]*)`)
	ruleDate    = lazyregexp.Of(`^[^()\s]+`)
	opInterval  = lazyregexp.Of(`^(?i:interval)=(\d+(?:ms|msec|us|usec|s|sec|m|min|h|hr|d)?)(?:[()\s]|$)`)
	valueTypes  = []string{"string", "integer", "number", "version"}
	comparisons = []string{"eq", "ne", "gte", "gt", "lte", "lt"}
)

// Parse parses a rule expression. A syntax error includes the position at which parsing failed.
func Parse(text string) (*Node, report.List) {
	if strings.TrimSpace(text) == "" {
		return &Node{op: ruleBooleanAnd}, nil
	}
	p := &ruleParser{text: text}
	node, pos, ok := p.expression(0)
	if p.tooDeep || ok && node.deeperThan(maxNesting) {
		return nil, report.List{report.NewError("RULE_EXPRESSION_PARSE_ERROR",
			fmt.Sprintf("the rule expression is nested deeper than %d levels. Simplify the rule", maxNesting))}
	}
	if ok {
		if pos = p.skip(pos); pos == len(text) {
			return node, nil
		}
		p.furthest = pos
	}
	return nil, report.List{syntaxError(text, p.furthest)}
}

func (n *Node) deeperThan(levels int) bool {
	return levels == 0 || slices.ContainsFunc(n.parts, func(part *Node) bool { return part.deeperThan(levels - 1) })
}

// syntaxError returns the report for a syntax error at byte offset at.
func syntaxError(text string, at int) report.Report {
	line, start := 1, 0
	for i := 0; i < at && i < len(text); i++ {
		if text[i] == '\n' {
			line, start = line+1, i+1
		}
	}
	column := at - start + 1
	current, _, _ := strings.Cut(text[start:], "\n")
	return report.NewError("RULE_EXPRESSION_PARSE_ERROR", fmt.Sprintf(
		"'%s' is not a valid rule expression, parse error near or after line %d column %d\n  %s\n  %s^",
		text, line, column, current, strings.Repeat("-", column-1)))
}

func (p *ruleParser) skip(pos int) int {
	for pos < len(p.text) && strings.ContainsRune(" \t\r\n", rune(p.text[pos])) {
		pos++
	}
	return pos
}

// fail records that an alternative failed at pos.
func (p *ruleParser) fail(pos int) { p.furthest = max(p.furthest, pos) }

// match skips white space and matches pattern. It returns the submatches and the next position.
func (p *ruleParser) match(pos int, pattern *regexp.Regexp) ([]string, int, bool) {
	pos = p.skip(pos)
	m := pattern.FindStringSubmatch(p.text[pos:])
	if m == nil {
		p.fail(pos)
		return nil, pos, false
	}
	return m, pos + len(m[0]), true
}

// keyword skips white space and matches one of words as a whole word, ignoring case.
func (p *ruleParser) keyword(pos int, words ...string) (string, int, bool) {
	pos = p.skip(pos)
	found := ruleWord().FindString(p.text[pos:])
	for _, w := range words {
		if strings.EqualFold(found, w) {
			return w, pos + len(found), true
		}
	}
	p.fail(pos)
	return "", pos, false
}

// expression parses operands joined by "and" and "or". Consecutive operands with the same operator become parts of one
// node.
func (p *ruleParser) expression(pos int) (*Node, int, bool) {
	left, pos, ok := p.operand(pos)
	if !ok {
		return nil, pos, false
	}
	run := false // true if this loop created the left node, so more operands can be appended to it
	for {
		reached := p.furthest
		op, next, ok := p.keyword(pos, "and", "or")
		if !ok {
			return left, pos, true
		}
		right, next, ok := p.operand(next)
		if !ok {
			// Stop before the operator, so that the error message points at it.
			p.furthest = max(reached, p.skip(pos))
			return left, pos, true
		}
		if run && left.op == op {
			left.parts = append(left.parts, right)
		} else {
			left = &Node{op: op, parts: []*Node{left, right}}
		}
		run, pos = true, next
	}
}

func (p *ruleParser) operand(pos int) (*Node, int, bool) {
	pos = p.skip(pos)
	if pos < len(p.text) && p.text[pos] == '(' {
		if p.openParentheses == maxNesting {
			p.tooDeep = true
			return nil, pos, false
		}
		p.openParentheses++
		node, next, ok := p.expression(pos + 1)
		p.openParentheses--
		if !ok {
			return nil, next, false
		}
		if next = p.skip(next); next == len(p.text) || p.text[next] != ')' {
			p.fail(next)
			return nil, next, false
		}
		return node, next + 1, true
	}
	return p.simple(pos)
}

// simple parses an expression without operators. A node attribute may be named like a keyword, as in "op eq 1". If
// the rule cannot continue after a keyword expression, the text is therefore parsed as a comparison instead.
func (p *ruleParser) simple(pos int) (*Node, int, bool) {
	for _, read := range []func(int) (*Node, int, bool){
		p.resource, p.operation, p.definedness, p.spec, p.durationRange, p.dateRange, p.dateCompare,
	} {
		node, next, ok := read(pos)
		if !ok {
			continue
		}
		trial := *p // parse on a copy, so that a failure does not change the error position
		if comparison, end, ok := trial.compare(pos); ok && !trial.endsOperand(next) && trial.endsOperand(end) {
			return comparison, end, true
		}
		return node, next, true
	}
	return p.compare(pos)
}

// endsOperand reports whether pos is followed by the end of the rule, a closing parenthesis, or an operator with
// further text after it.
func (p *ruleParser) endsOperand(pos int) bool {
	atEnd := func(pos int) bool {
		pos = p.skip(pos)
		return pos == len(p.text) || p.text[pos] == ')'
	}
	_, next, isOperator := p.keyword(pos, "and", "or")
	return atEnd(pos) || isOperator && !atEnd(next)
}

func (p *ruleParser) resource(pos int) (*Node, int, bool) {
	_, pos, ok := p.keyword(pos, "resource")
	if !ok {
		return nil, pos, false
	}
	m, next, ok := p.match(pos, ruleAgent())
	if !ok {
		return nil, pos, false
	}
	if m[4]+m[5] != "" {
		return &Node{kind: NodeResource, class: m[4], agent: m[5]}, next, true
	}
	return &Node{kind: NodeResource, class: m[1], provider: m[2], agent: m[3]}, next, true
}

func (p *ruleParser) operation(pos int) (*Node, int, bool) {
	_, pos, ok := p.keyword(pos, "op")
	if !ok {
		return nil, pos, false
	}
	m, pos, ok := p.match(pos, ruleWord())
	if !ok {
		return nil, pos, false
	}
	node := &Node{kind: nodeOp, value: m[0]}
	at := p.skip(pos)
	if m := opInterval().FindStringSubmatch(p.text[at:]); m != nil {
		node.interval = m[1]
		pos = at + len("interval=") + len(m[1])
	}
	return node, pos, true
}

func (p *ruleParser) definedness(pos int) (*Node, int, bool) {
	word, pos, ok := p.keyword(pos, "defined", "not_defined")
	if !ok {
		return nil, pos, false
	}
	m, pos, ok := p.match(pos, ruleWord())
	if !ok {
		return nil, pos, false
	}
	return &Node{kind: nodeDefined, operation: word, attribute: m[0]}, pos, true
}

func (p *ruleParser) spec(pos int) (*Node, int, bool) {
	_, pos, ok := p.keyword(pos, "date-spec")
	if !ok {
		return nil, pos, false
	}
	options, pos, ok := p.options(pos)
	return &Node{kind: nodeSpec, parameter: options}, pos, ok
}

// options parses one or more name=value pairs.
func (p *ruleParser) options(pos int) (edit.Pairs, int, bool) {
	var pairs edit.Pairs
	for {
		m, next, ok := p.match(pos, ruleOption())
		if !ok {
			if at := p.skip(pos); pairs == nil {
				p.fail(at + len(ruleWord().FindString(p.text[at:])))
			}
			return pairs, pos, pairs != nil
		}
		pairs, pos = append(pairs, edit.Pair{Name: m[1], Value: m[2]}), next
	}
}

func (p *ruleParser) rangeStart(pos int) (string, int, bool) {
	_, pos, ok := p.keyword(pos, "date")
	if !ok {
		return "", pos, false
	}
	if _, pos, ok = p.keyword(pos, "in_range"); !ok {
		return "", pos, false
	}
	at := p.skip(pos)
	if _, next, ok := p.keyword(pos, "to"); ok {
		return "", next, true
	}
	m, next, ok := p.match(pos, ruleDate())
	if !ok {
		return "", pos, false
	}
	reached := p.furthest
	if _, next, ok = p.keyword(next, "to"); !ok {
		p.furthest = max(reached, at)
		return "", pos, false
	}
	return m[0], next, true
}

func (p *ruleParser) durationRange(pos int) (*Node, int, bool) {
	start, pos, ok := p.rangeStart(pos)
	if !ok || start == "" {
		return nil, pos, false
	}
	if _, pos, ok = p.keyword(pos, "duration"); !ok {
		return nil, pos, false
	}
	options, pos, ok := p.options(pos)
	return &Node{kind: nodeRange, start: start, hasDuration: true, parameter: options}, pos, ok
}

func (p *ruleParser) dateRange(pos int) (*Node, int, bool) {
	start, pos, ok := p.rangeStart(pos)
	if !ok {
		return nil, pos, false
	}
	m, pos, ok := p.match(pos, ruleDate())
	if !ok {
		return nil, pos, false
	}
	return &Node{kind: nodeRange, start: start, end: m[0]}, pos, true
}

func (p *ruleParser) dateCompare(pos int) (*Node, int, bool) {
	_, pos, ok := p.keyword(pos, "date")
	if !ok {
		return nil, pos, false
	}
	op, pos, ok := p.keyword(pos, "gt", "lt")
	if !ok {
		return nil, pos, false
	}
	m, pos, ok := p.match(pos, ruleDate())
	if !ok {
		return nil, pos, false
	}
	return &Node{kind: nodeDate, operation: op, value: m[0]}, pos, true
}

func (p *ruleParser) compare(pos int) (*Node, int, bool) {
	m, pos, ok := p.match(pos, ruleWord())
	if !ok {
		return nil, pos, false
	}
	node := &Node{kind: nodeCompare, attribute: m[0]}
	if node.operation, pos, ok = p.keyword(pos, comparisons...); !ok {
		return nil, pos, false
	}
	if t, next, ok := p.keyword(pos, valueTypes...); ok {
		node.valueType, pos = t, next
	}
	if m, pos, ok = p.match(pos, ruleWord()); !ok {
		return nil, pos, false
	}
	node.value = m[0]
	return node, pos, true
}
