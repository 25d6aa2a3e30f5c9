//go:build !linux

package cli

// monotonicMicros returns 0. Only systemd needs the value, which runs on Linux only.
func monotonicMicros() int64 { return 0 }
