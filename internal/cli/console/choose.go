package console

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Choose prompts until the user types one of the choices. An empty line selects the first.
func (c *Call) Choose(ctx context.Context, choices ...string) (string, error) {
	for {
		answer, err := c.promptLine(ctx, fmt.Sprintf("Type '%s' [%s]: ", strings.Join(choices, "' or '"), choices[0]))
		switch answer = strings.TrimSpace(answer); {
		case err != nil || slices.Contains(choices, answer):
			return answer, err
		case answer == "":
			return choices[0], nil
		}
	}
}
