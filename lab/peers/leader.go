//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// leader returns the index of the node that leads the cluster.
func (d *deployment) leader(ctx context.Context) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+d.ops[0]+"/cluster", nil)
	if err != nil {
		return 0, err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	var status struct{ Leader string }
	if err := json.NewDecoder(answer.Body).Decode(&status); err != nil {
		return 0, fmt.Errorf("read the state of the cluster: %w", err)
	}
	for i := range d.nodes {
		if status.Leader == nodeName(i) {
			return i, nil
		}
	}
	return 0, errors.New("the cluster has no leader")
}

func nodeName(index int) string { return fmt.Sprintf("n%d", index+1) }
