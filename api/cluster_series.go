package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// ClusterSeries has the recent figures of each node, for charts.
type ClusterSeries struct {
	StepSeconds int          `json:"step_seconds" doc:"time between two points"`
	Nodes       []NodeSeries `json:"nodes" doc:"the nodes that answered, by name"`
	Silent      []string     `json:"silent" doc:"nodes that did not answer"`
}

// NodeSeries has the points of one node since its start, for 15 minutes at most.
type NodeSeries struct {
	Node   string        `json:"node" doc:"name of the node"`
	Points []SeriesPoint `json:"points" doc:"oldest first"`
}

// SeriesPoint has the figures of one node for one step.
type SeriesPoint struct {
	At          int64   `json:"at" doc:"end of the step, in ms since the epoch; a multiple of the step"`
	Users       int     `json:"users" doc:"users with a connection to the node"`
	Connections int     `json:"connections"`
	Messages    float64 `json:"messages" doc:"messages per second that came through the node and were stored"`
	Refusals    float64 `json:"refusals" doc:"refused logins and requests per second"`
	CPU         float64 `json:"cpu" doc:"cores in use"`
	MemoryBytes uint64  `json:"memory_bytes" doc:"memory of the process"`
	PublishP99  float64 `json:"publish_p99" doc:"seconds from a PUBLISH to its acknowledgement, 99th percentile; 0 without publishes"`
}

type seriesRequest struct {
	Since int64 `query:"since" minimum:"0" doc:"return only points whose at is later"`
}

func (a *API) registerSeries(h huma.API) {
	huma.Register(h, huma.Operation{
		OperationID: "cluster.series", Method: http.MethodGet, Path: "/cluster/series", Tags: []string{"cluster"},
		Summary: "Get users, messages, CPU and memory of each node for the last 15 minutes", Security: byToken, Errors: errorsOf(http.StatusForbidden),
	}, func(ctx context.Context, in *seriesRequest) (*answer[ClusterSeries], error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		return &answer[ClusterSeries]{a.cfg.Members.Series(ctx, in.Since)}, nil
	})
}
