// Package arrival measures real nodes while a crowd of users arrives. make bench-crowd runs it, and
// internal/lab/DESIGN.md describes its scenarios. Begin with bench_test.go.
package arrival
