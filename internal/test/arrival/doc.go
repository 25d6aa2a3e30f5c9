// Package arrival measures real nodes while a crowd of users arrives. make bench-crowd runs it, and
// docs/reference/bench.md describes its scenarios. Begin with bench_test.go.
package arrival
