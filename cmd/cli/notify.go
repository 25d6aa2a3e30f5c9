package cli

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/app"
)

// notifier reports the state of the node to systemd. It reports the end of the start (awaitReady), then a status line
// and the watchdog's heartbeat at regular intervals. It keeps its socket open. If clients hold all file descriptors,
// the node could not open one for the heartbeat, and systemd would kill it. Only one goroutine uses a notifier.
type notifier struct {
	log   *slog.Logger
	every time.Duration // 0 = no watchdog
	conn  *net.UnixConn // nil without systemd, or after an error
	ready bool          // READY was sent
	late  time.Time     // when to send READY even if the node is not ready
}

const (
	statusEvery = 10 * time.Second
	readyLook   = 100 * time.Millisecond // interval between checks whether the node is ready
	// readyPatience is how long a start waits for readiness. The first node after a full stop has no leader until other
	// nodes run, and systemd may start them only after it.
	readyPatience = 10 * time.Second
	extendEvery   = 5 * time.Second
	extendBy      = 30 * time.Second // each message extends TimeoutStartSec by this
)

func newNotifier(log *slog.Logger) *notifier {
	n := &notifier{log: log}
	if d, err := daemon.SdWatchdogEnabled(false); err == nil && d > 0 {
		n.every = d / 2
	}
	return n
}

// send sends lines to systemd. If the socket fails, it opens a new one, once. This is necessary after systemd was
// re-executed.
func (n *notifier) send(state string) {
	to := os.Getenv("NOTIFY_SOCKET")
	if to == "" {
		return
	}
	err := n.write(state)
	if err != nil {
		n.close()
		if n.conn, err = net.DialUnix("unixgram", nil, &net.UnixAddr{Name: to, Net: "unixgram"}); err == nil {
			err = n.write(state)
		}
	}
	if err != nil {
		n.log.Warn("cannot notify systemd", "state", state, "err", err)
	}
}

func (n *notifier) write(state string) error {
	if n.conn == nil {
		return net.ErrClosed
	}
	_, err := n.conn.Write([]byte(state))
	return err
}

func (n *notifier) close() {
	if n.conn != nil {
		n.conn.Close()
		n.conn = nil
	}
}

// run reports the state until ctx ends or the node fails.
func (n *notifier) run(ctx context.Context, a *app.App, reload func(), hup <-chan os.Signal) error {
	n.send("STATUS=starting")
	n.late = clock.Now().Add(readyPatience)
	look := time.NewTicker(readyLook)
	defer look.Stop()
	extend := time.NewTicker(extendEvery)
	defer extend.Stop()
	status := time.NewTicker(statusEvery)
	defer status.Stop()
	var beat <-chan time.Time
	if n.every > 0 {
		t := time.NewTicker(n.every)
		defer t.Stop()
		beat = t.C
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-a.Failed():
			return err
		case <-look.C:
			if n.awaitReady(ctx, a); n.ready {
				look.Stop()
				extend.Stop()
			}
		case <-extend.C:
			if a.CatchingUp() {
				n.send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\nSTATUS=catching up with leader %q", extendBy.Microseconds(), a.Node().Leader()))
			}
		case <-hup:
			if !n.ready { // READY after the reload would end the start too early
				reload()
				continue
			}
			n.send(daemon.SdNotifyReloading + fmt.Sprintf("\nMONOTONIC_USEC=%d", monotonicMicros()))
			reload()
			n.send(daemon.SdNotifyReady)
		case <-status.C:
			if n.ready {
				n.status(a)
			}
		case <-beat:
			n.send(daemon.SdNotifyWatchdog)
		}
	}
}

// awaitReady sends READY when all checks of /readyz pass. In a rolling restart systemd then stops the next node, and
// the cluster needs this one for its majority. A node that is not catching up with a leader sends READY after
// readyPatience at the latest.
func (n *notifier) awaitReady(ctx context.Context, a *app.App) {
	err := a.Unready(ctx)
	switch now := clock.Now(); {
	case err == nil:
		n.ready = true
		n.send(daemon.SdNotifyReady + "\n" + n.line(a))
	case a.CatchingUp():
		n.late = now.Add(readyPatience)
	case now.After(n.late):
		n.ready = true
		n.send(daemon.SdNotifyReady + "\nSTATUS=not ready: " + strings.ReplaceAll(err.Error(), "\n", " "))
	}
}

func (n *notifier) status(a *app.App) { n.send(n.line(a)) }

func (n *notifier) line(a *app.App) string {
	st := a.Cluster()
	return fmt.Sprintf("STATUS=%s, leader %q, %d connections, applied %d", st.Role, st.Leader, a.Broker().Connections(), st.Applied)
}

// stopping reports that the node shuts down, and closes the socket.
func (n *notifier) stopping() {
	n.send(daemon.SdNotifyStopping)
	n.close()
}
