//go:build !trace

package trace

// Mark does nothing in this build.
func Mark(Step) {}
