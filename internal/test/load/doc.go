// Package load tests nodes under load and against hostile clients. It contains only tests.
package load
