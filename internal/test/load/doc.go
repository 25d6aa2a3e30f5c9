// Package load tests and measures real nodes under load and against hostile clients. A file's prefix names its part:
//
//   - crowd: a crowd of users arrives, for make bench-crowd; lab/DESIGN.md describes the scenarios.
//   - latency: the steps of single messages, for make trace.
//   - replay: how fast one goroutine applies the log of a messenger, and what the return of an app costs.
package load
