// Package latency follows single messages through real nodes and prints when they pass each step: `make trace`.
package latency
