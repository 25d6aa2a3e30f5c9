// Package gohooks tests the hooks of Go programs on whole nodes, in simulated time. It contains only tests.
package gohooks
