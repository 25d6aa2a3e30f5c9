package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// Alerts lists and tests the alerts of the cluster. It needs no leader.
type Alerts interface {
	Alerts() AlertList
	TestAlerts(ctx context.Context) (AlertTest, error) // the error is a *problem.Problem
}

// AlertList has the open alerts of all nodes.
type AlertList struct {
	Alerts []Alert  `json:"alerts" doc:"the oldest first"`
	Silent []string `json:"silent" doc:"nodes whose alerts are unknown: they do not answer"`
}

// Alert is an open alert.
type Alert struct {
	Name   string `json:"name" doc:"kind of the fault"`
	Node   string `json:"node" doc:"the node that has the fault; empty for a fault of the whole cluster"`
	Since  int64  `json:"since" doc:"start of the fault, in milliseconds since the epoch"`
	Text   string `json:"text" doc:"what is wrong and what to do"`
	Remedy string `json:"remedy" doc:"command that ends the fault or shows its cause"`
}

// AlertTest has the outcome of a test notice.
type AlertTest struct {
	Node    string        `json:"node" doc:"the node that sent the notice"`
	Results []AlertResult `json:"results" doc:"one for each configured channel"`
}

// AlertResult is the outcome of a test notice on one channel.
type AlertResult struct {
	Channel string `json:"channel" enum:"heartbeat,mail,webhook" doc:"the way to the receiver"`
	OK      bool   `json:"ok" doc:"the receiver accepted the notice"`
	Answer  string `json:"answer" doc:"response of the receiver, or the error if it did not respond"`
}

// registerAlerts adds the calls about alerts, for admins of the default namespace.
func (a *API) registerAlerts(h huma.API) {
	alerts := a.cfg.Alerts
	if alerts == nil {
		return
	}
	tags := []string{"cluster"}
	huma.Register(h, huma.Operation{
		OperationID: "cluster.alerts", Method: http.MethodGet, Path: "/cluster/alerts", Tags: tags,
		Summary: "List the open alerts of all nodes", Security: byToken, Errors: errorsOf(http.StatusForbidden),
	}, func(ctx context.Context, _ *struct{}) (*answer[AlertList], error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		return &answer[AlertList]{alerts.Alerts()}, nil
	})
	huma.Register(h, huma.Operation{
		OperationID: "cluster.test_alerts", Method: http.MethodPost, Path: "/cluster/alerts/test", Tags: tags,
		Summary: "Send a test alert from this node, and get the answers of the receivers", Security: byToken,
		MaxBodyBytes: maxSmallBody, Errors: bodyErrors(http.StatusForbidden, http.StatusConflict),
	}, func(ctx context.Context, _ *struct{}) (*answer[AlertTest], error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		result, err := alerts.TestAlerts(ctx)
		if err != nil {
			return nil, fail(err)
		}
		return &answer[AlertTest]{result}, nil
	})
}
