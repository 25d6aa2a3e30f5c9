package link

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// setUserTimeout closes a connection when the other machine has not acknowledged sent data for that long. Without it
// the kernel retransmits for up to 15 minutes.
func setUserTimeout(c *net.TCPConn, d time.Duration) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var set error
	if err := raw.Control(func(fd uintptr) {
		set = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d.Milliseconds()))
	}); err != nil {
		return err
	}
	return set
}
