//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// report contains the needed fields of the output of madang bench --json. Fields that do not belong to the scenario
// are nil or 0.
type report struct {
	Scenario        string   `json:"scenario"`
	Seconds         float64  `json:"seconds"`
	Refused         int64    `json:"refused"` // acknowledged with an error
	RefusedWhy      string   `json:"refused_why"`
	AcksPerSecond   float64  `json:"acked_per_second"`
	AckLatency      *latency `json:"ack_latency_ms"`
	Delivered       int64    `json:"delivered"`
	PerSecond       float64  `json:"deliveries_per_second"`
	PerCPU          float64  `json:"deliveries_per_cpu_second"`
	Latency         *latency `json:"latency_ms"`
	Lost            int64    `json:"lost"`
	OutOfOrder      int64    `json:"out_of_order"`
	Repeated        int64    `json:"repeated"`
	Disconnected    int      `json:"disconnected"`
	DisconnectedWhy string   `json:"disconnected_why"`

	ConnectsPerSecond float64 `json:"connects_per_second"`
	KBPerConnection   float64 `json:"broker_kb_per_connection"`
	RSS               int64   `json:"broker_rss_bytes"`

	DrainSeconds    float64 `json:"drain_seconds"`
	SessionsPresent int     `json:"sessions_present"`

	LiveBefore *latency `json:"live_latency_before_ms"`
	LiveDuring *latency `json:"live_latency_during_ms"`
	Alone      float64  `json:"alone_deliveries_per_second"`
	Beside     float64  `json:"beside_deliveries_per_second"`
	AloneCPU   float64  `json:"alone_broker_cpu"`
	BesideCPU  float64  `json:"beside_broker_cpu"`
	Attempts   float64  `json:"ended_attempts"`
	FloodAcked float64  `json:"flood_acked"`

	CPU float64 `json:"cpu_ms_per_message"` // this and PSS come from package chatload
	PSS int64   `json:"pss_bytes"`

	Messenger messengerReport `json:"messenger"`

	raw     json.RawMessage // original line of output
	earlier []*report       // reports of the earlier rates of the same run
}

// latency contains percentiles in milliseconds.
type latency struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
}

// parseReport reads the output of madang bench --json. It has a line for each rate; the last one is the result.
func parseReport(text []byte) (*report, error) {
	var all []*report
	for line := range bytes.Lines(text) {
		r, err := parseLine(line)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	if all == nil {
		return nil, errors.New("madang bench printed no report")
	}
	last := all[len(all)-1]
	last.earlier = all[:len(all)-1]
	return last, nil
}

func parseLine(text []byte) (*report, error) {
	r := new(report)
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("madang bench printed no report: %w", err)
	}
	if r.Scenario == "" {
		return nil, errors.New("madang bench printed an invalid report: it names no scenario")
	}
	r.raw = json.RawMessage(text)
	return r, nil
}
