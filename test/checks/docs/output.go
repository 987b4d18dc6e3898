package docs

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// ErrOutput marks a block that has run as documented, but has printed something else.
var ErrOutput = errors.New("the output differs from the page")

// omission stands for any number of lines in an output block. At the end of a line, it stands for the rest of that line.
const omission = "..."

// volatile lists the parts of an output that differ between two runs, each with the text that replaces it.
var volatile = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`\b[A-Z][a-z]{2} [A-Z][a-z]{2} \d+ [\d:]{8} \d{4}\b`), "DATE"},
	{regexp.MustCompile(`\b\d{4}-\d\d-\d\d`), "DATE"},
	{regexp.MustCompile(`\b\d\d:\d\d(:\d\d(\.\d+)?)?( [A-Z]{3,5}\b)?`), "TIME"},
	{regexp.MustCompile(`\bends in \w+`), "ends in DURATION"},
	// A measured duration has a space before its unit. A configured one, as in timeout=20s, has none and must match.
	{regexp.MustCompile(`\b\d+(\.\d+)? (ms|s|min|h)\b( \d+ (s|min)\b)?`), "DURATION"},
	{regexp.MustCompile(`\b([cv]\d+(\.\d+)?|[ik][0-9a-f]{8,10}|t[0-9a-f]{4}(\.\d+)+|[0-9a-f]{12})\b`), "ID"},
	{regexp.MustCompile(`Current DC: \S+`), "Current DC: NODE"}, // depends on which node starts first
	{regexp.MustCompile(`\b([Cc]hange) \d+\b`), "$1 NUMBER"},
}

// CheckOutput compares what the block has printed with its expect directives and its output block. An error wraps
// ErrOutput.
func (b *Block) CheckOutput(printed string) error {
	for _, text := range b.Expect {
		if !strings.Contains(printed, text) {
			return fmt.Errorf("%w: it lacks %q:\n%s\n%s", ErrOutput, text, b.Text, printed)
		}
	}
	if b.Output != "" && !matchLines(stableLines(b.Output), stableLines(printed)) {
		return fmt.Errorf("%w:\n%s\nThe page shows:\n%s\nThe commands printed:\n%s", ErrOutput, b.Text, b.Output, printed)
	}
	return nil
}

// stableLines returns the lines of text that are not blank, without their volatile parts and with single spaces.
func stableLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line = strings.Join(strings.Fields(line), " ")
		for _, v := range volatile {
			line = v.pattern.ReplaceAllString(line, v.replacement)
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// matchLines reports whether printed consists of the lines in shown, which may contain omissions.
func matchLines(shown, printed []string) bool {
	switch {
	case len(shown) == 0:
		return len(printed) == 0
	case shown[0] == omission:
		return matchLines(shown[1:], printed) || len(printed) > 0 && matchLines(shown, printed[1:])
	}
	return len(printed) > 0 && matchLine(shown[0], printed[0]) && matchLines(shown[1:], printed[1:])
}

func matchLine(shown, printed string) bool {
	if start, isCut := strings.CutSuffix(shown, " "+omission); isCut {
		return strings.HasPrefix(printed, start)
	}
	return shown == printed
}
