// Package upgrade tests that a cluster is upgraded, and set back, one node at a time while clients use it. It runs
// the last release together with today's build.
package upgrade
