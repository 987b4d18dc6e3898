package nonce

import (
	"context"
	"encoding/json"
	"fmt"
)

// Tool is the program that sends a request to the witness, and ToolOption is the name of its option that takes the
// request as JSON. The tool needs root. It prints the reply as JSON, and exits with status 0 whatever the outcome is.
const (
	Tool       = "corosync-qdevice-tool"
	ToolOption = "nonce"
)

// Runner runs a Pacemaker or Corosync tool as root, and returns its standard output. It returns an error unless the
// tool exits with status 0.
type Runner func(ctx context.Context, name string, args ...string) (output string, err error)

// Send sends a request to the witness by running Tool. It returns within Request.Timeout, or when ctx is done.
func Send(ctx context.Context, run Runner, r Request) Reply {
	if err := r.Check(); err != nil {
		return Failure(Invalid, err.Error())
	}
	request, _ := json.Marshal(r) // cannot fail for strings
	output, err := run(ctx, Tool, fmt.Sprintf("--%s=%s", ToolOption, request))
	if err != nil {
		return Failure(Unreachable, err.Error())
	}
	var reply Reply
	if json.Unmarshal([]byte(output), &reply) != nil || !reply.Fits(r) {
		return Failure(Unreachable, fmt.Sprintf("%s printed an invalid reply: %.100q", Tool, output))
	}
	return reply
}
