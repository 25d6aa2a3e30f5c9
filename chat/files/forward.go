package files

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	// PartsPath is where a node takes the parts that other members forward; see ServeParts.
	PartsPath = "/parts"

	maxForwarded = 2 * partSize // bytes of a request or an answer

	// forwardedTime is shorter than the wait of the forwarding node, which would take a long copy for a dead node.
	forwardedTime = partTime - 2*time.Second
)

type forwardedPart struct {
	Caller auth.Identity
	Part   FilePutInput
	Cancel bool `json:",omitempty"`
}

type forwardedAnswer struct {
	Progress FileProgress
	Refusal  *plainProblem
}

// plainProblem is a problem whose JSON has all of its fields.
type plainProblem problem.Problem

// forward passes a part to the node that has its upload.
func (s *Service) forward(ctx context.Context, node string, p forwardedPart) (FileProgress, error) {
	p.Part.Description = Description{}
	answer, err := s.ask(ctx, node, p)
	switch {
	case err != nil:
		return FileProgress{}, problem.New(problem.NoQuorum,
			"The node %.64q, which has this upload, does not answer; repeat the part, or start again.", node).After(retrySoon)
	case answer.Refusal != nil:
		return FileProgress{}, (*problem.Problem)(answer.Refusal)
	}
	return answer.Progress, nil
}

func (s *Service) ask(ctx context.Context, node string, part forwardedPart) (answer forwardedAnswer, err error) {
	body, err := json.Marshal(part)
	if err != nil {
		return answer, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, PartsPath, bytes.NewReader(body))
	if err != nil {
		return answer, err
	}
	resp, err := s.cfg.Blobs.Ask(ctx, node, req)
	if err != nil {
		return answer, err
	}
	defer resp.Body.Close()
	err = json.NewDecoder(io.LimitReader(resp.Body, maxForwarded)).Decode(&answer) // a refusal of the request itself is not JSON
	return answer, err
}

// ServeParts answers a member that forwards a part. That member has authenticated the caller.
func (s *Service) ServeParts(w http.ResponseWriter, r *http.Request) {
	var in forwardedPart
	if err := json.NewDecoder(io.LimitReader(r.Body, maxForwarded)).Decode(&in); err != nil || in.Part.Offset < 0 {
		http.Error(w, "the part is not well formed", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), forwardedTime)
	defer cancel()
	progress, err := s.putHere(ctx, in)
	answer := forwardedAnswer{Progress: progress}
	if err != nil {
		answer.Refusal = (*plainProblem)(rpc.ProblemFrom(err))
	}
	_ = json.NewEncoder(w).Encode(answer) // ignore an error: the member is gone
}
