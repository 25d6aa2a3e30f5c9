// Package gone tests that no call, topic or export returns what was erased, was deleted or has expired.
package gone
